// Highway includes this file again for each instruction set.
#include "data/vectors/kernels/kernels.h"

#include "base/bytes.h"

#define HWY_DISABLED_TARGETS (HWY_SSSE3 | HWY_SVE | HWY_SVE2 | HWY_SVE_256 | HWY_SVE2_128)
#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "data/vectors/kernels/kernels.cc"
#include <hwy/foreach_target.h>
// This header must follow the previous one.
#include <hwy/highway.h>

HWY_BEFORE_NAMESPACE();
namespace banyan::vectors {
namespace HWY_NAMESPACE {  // NOLINT(modernize-concat-nested-namespaces): the macro may be empty

namespace hn = hwy::HWY_NAMESPACE;

#if HWY_TARGET != HWY_SCALAR
template <class Tag>
HWY_INLINE auto load_unaligned(Tag tag, const char* bytes) {
  return hn::BitCast(tag, hn::LoadU(hn::Repartition<std::uint8_t, Tag>(),
                                    reinterpret_cast<const std::uint8_t*>(bytes)));
}

// Calls `use` with each part of the words, and with its number.
template <int kBits, class Tag, class Use>
HWY_INLINE void for_each_part(Tag tag, const char* packed, const Use& use) {
  const hn::RebindToUnsigned<Tag> bits;
  const auto words = load_unaligned(bits, packed);
  const auto mask = hn::Set(bits, (1U << kBits) - 1);
  use(hn::BitCast(tag, hn::And(words, mask)), 0U);
  if constexpr (kBits == 4) {
    use(hn::BitCast(tag, hn::And(hn::ShiftRight<4>(words), mask)), 1U);
    use(hn::BitCast(tag, hn::And(hn::ShiftRight<8>(words), mask)), 2U);
  }
  use(hn::BitCast(tag, hn::ShiftRight<16 - kBits>(words)), 16U / kBits - 1);
}

// These two functions handle as many words from `at` on as fill whole registers.
template <int kBits, class Tag>
HWY_INLINE std::int32_t dot_some(Tag tag, const std::int16_t* integers, const char* packed,
                                 std::size_t words, std::size_t& at) {
  const hn::RepartitionToWide<Tag> wide;
  auto sum = hn::Zero(wide), rest = hn::Zero(wide);
  for (; at + hn::Lanes(tag) <= words; at += hn::Lanes(tag))
    for_each_part<kBits>(tag, packed + 2 * at, [&](auto part, std::size_t number) HWY_ATTR {
      sum = hn::ReorderWidenMulAccumulate(
          wide, part, hn::LoadU(tag, integers + number * words + at), sum, rest);
    });
  return hn::GetLane(hn::SumOfLanes(wide, hn::Add(sum, rest)));
}

template <int kBits, class Tag>
HWY_INLINE void unpack_some(Tag tag, const char* packed, std::size_t words, std::int16_t* integers,
                            std::size_t& at) {
  for (; at + hn::Lanes(tag) <= words; at += hn::Lanes(tag))
    for_each_part<kBits>(tag, packed + 2 * at, [&](auto part, std::size_t number) HWY_ATTR {
      hn::StoreU(part, tag, integers + number * words + at);
    });
}

template <int kBits>
std::int32_t dot(const std::int16_t* integers, const char* packed, std::size_t words) {
  std::size_t at = 0;
  const std::int32_t sum =
      dot_some<kBits>(hn::ScalableTag<std::int16_t>(), integers, packed, words, at);
  if (at == words) return sum;
  return sum + dot_some<kBits>(hn::FixedTag<std::int16_t, 8>(), integers, packed, words, at);
}

template <int kBits>
void unpack(const char* packed, std::size_t words, std::int16_t* integers) {
  std::size_t at = 0;
  unpack_some<kBits>(hn::ScalableTag<std::int16_t>(), packed, words, integers, at);
  unpack_some<kBits>(hn::FixedTag<std::int16_t, 8>(), packed, words, integers, at);
}
#else
template <class Tag>
HWY_INLINE auto load_unaligned(Tag tag, const char* bytes) {
  return hn::Set(tag, load<float>(bytes));
}

template <int kBits>
int integer_at(const char* packed, std::size_t word, std::size_t part) {
  return load<std::uint16_t>(packed + 2 * word) >> (part * kBits) & ((1 << kBits) - 1);
}

template <int kBits>
std::int32_t dot(const std::int16_t* integers, const char* packed, std::size_t words) {
  std::int32_t sum = 0;
  for (std::size_t part = 0; part < 16 / kBits; ++part)
    for (std::size_t word = 0; word < words; ++word)
      sum += *integers++ * integer_at<kBits>(packed, word, part);
  return sum;
}

template <int kBits>
void unpack(const char* packed, std::size_t words, std::int16_t* integers) {
  for (std::size_t part = 0; part < 16 / kBits; ++part)
    for (std::size_t word = 0; word < words; ++word)
      *integers++ = static_cast<std::int16_t>(integer_at<kBits>(packed, word, part));
}
#endif

Kernels::Range range(const float* floats, std::size_t count) {
  const hn::ScalableTag<float> tag;
  auto lows = hn::Set(tag, floats[0]), highs = lows;
  std::size_t at = 0;
  for (; at + hn::Lanes(tag) <= count; at += hn::Lanes(tag)) {
    lows = hn::Min(lows, hn::LoadU(tag, floats + at));
    highs = hn::Max(highs, hn::LoadU(tag, floats + at));
  }
  Kernels::Range all{hn::GetLane(hn::MinOfLanes(tag, lows)),
                     hn::GetLane(hn::MaxOfLanes(tag, highs))};
  for (; at < count; ++at) all = {HWY_MIN(all.low, floats[at]), HWY_MAX(all.high, floats[at])};
  return all;
}

// The numbers are halved first, so that no difference is infinite.
template <class Tag>
HWY_INLINE float round_some(Tag tag, const float* floats, std::size_t count, float offset,
                            float step, std::int16_t* integers, std::size_t& at) {
  const hn::Rebind<std::int16_t, Tag> narrow;
  const auto half = hn::Set(tag, 0.5F), shift = hn::Set(tag, -offset / 2);
  const auto factor = hn::Set(tag, 2 / step);
  auto squares = hn::Zero(tag);
  for (; at + hn::Lanes(tag) <= count; at += hn::Lanes(tag)) {
    const auto steps = hn::Mul(hn::MulAdd(hn::LoadU(tag, floats + at), half, shift), factor);
    const auto whole = hn::NearestInt(steps);
    const auto gap = hn::Sub(steps, hn::ConvertTo(tag, whole));
    squares = hn::MulAdd(gap, gap, squares);
    hn::StoreU(hn::DemoteTo(narrow, whole), narrow, integers + at);
  }
  return hn::GetLane(hn::SumOfLanes(tag, squares));
}

float round_to_steps(const float* floats, std::size_t count, float offset, float step,
                     std::int16_t* integers) {
  std::size_t at = 0;
  const float most =
      round_some(hn::ScalableTag<float>(), floats, count, offset, step, integers, at);
  return most + round_some(hn::CappedTag<float, 1>(), floats, count, offset, step, integers, at);
}

float squared_distance(const float* first, const char* second, std::size_t count) {
  const hn::ScalableTag<float> tag;
  auto sums = hn::Zero(tag);
  std::size_t at = 0;
  for (; at + hn::Lanes(tag) <= count; at += hn::Lanes(tag)) {
    const auto gap = hn::Sub(hn::LoadU(tag, first + at), load_unaligned(tag, second + 4 * at));
    sums = hn::MulAdd(gap, gap, sums);
  }
  float sum = hn::GetLane(hn::SumOfLanes(tag, sums));
  for (; at < count; ++at) {
    const float gap = first[at] - load<float>(second + 4 * at);
    sum += gap * gap;
  }
  return sum;
}

Kernels::Products products(const float* first, const char* second, std::size_t count) {
  const hn::ScalableTag<float> tag;
  auto dots = hn::Zero(tag), squares = hn::Zero(tag);
  std::size_t at = 0;
  for (; at + hn::Lanes(tag) <= count; at += hn::Lanes(tag)) {
    const auto other = load_unaligned(tag, second + 4 * at);
    dots = hn::MulAdd(hn::LoadU(tag, first + at), other, dots);
    squares = hn::MulAdd(other, other, squares);
  }
  Kernels::Products sums{hn::GetLane(hn::SumOfLanes(tag, dots)),
                         hn::GetLane(hn::SumOfLanes(tag, squares))};
  for (; at < count; ++at) {
    const auto other = load<float>(second + 4 * at);
    sums.dot += first[at] * other;
    sums.square_of_second += other * other;
  }
  return sums;
}

float dot_of_floats(const char* first, const char* second, std::size_t count) {
  const hn::ScalableTag<float> tag;
  auto sums = hn::Zero(tag);
  std::size_t at = 0;
  for (; at + hn::Lanes(tag) <= count; at += hn::Lanes(tag))
    sums =
        hn::MulAdd(load_unaligned(tag, first + 4 * at), load_unaligned(tag, second + 4 * at), sums);
  float sum = hn::GetLane(hn::SumOfLanes(tag, sums));
  for (; at < count; ++at) sum += load<float>(first + 4 * at) * load<float>(second + 4 * at);
  return sum;
}

void list_kernels(Kernels* all) {
  *all = {{dot<4>, unpack<4>}, {dot<8>, unpack<8>}, range,
          round_to_steps,      squared_distance,    products,
          dot_of_floats};
}

}  // namespace HWY_NAMESPACE
}  // namespace banyan::vectors
HWY_AFTER_NAMESPACE();

#if HWY_ONCE
namespace banyan::vectors {

HWY_EXPORT(list_kernels);

Kernels kernels() {
  Kernels all{};
  HWY_DYNAMIC_DISPATCH(list_kernels)(&all);
  return all;
}

}  // namespace banyan::vectors
#endif
