#include "data/vectors/coder.h"

#include <algorithm>
#include <array>
#include <cfloat>
#include <cmath>

#include "data/vectors/elements.h"

namespace banyan::vectors {
namespace {

constexpr std::uint32_t kDimensionOfFloatsMax = 32, kDimensionOf4BitsMin = 256;
constexpr double kIntegerMax = 32000, kStepMin = 1e-37;

unsigned bits_of(const GraphOptions& options) {
  if (options.space.dimension <= kDimensionOfFloatsMax) return 0;
  return options.links != 0 && options.space.dimension >= kDimensionOf4BitsMin ? 4 : 8;
}

// NaN, which comes from infinite sums, counts as very far.
float saturated(double number) {
  return number <= FLT_MAX ? static_cast<float>(std::max<double>(number, -FLT_MAX)) : FLT_MAX;
}

// Four sums keep the additions from waiting for each other.
template <class Term>
double sum_of(std::span<const float> floats, const Term& term) {
  double sums[4] = {};
  std::size_t at = 0;
  for (; at + 4 <= floats.size(); at += 4)
    for (std::size_t i = 0; i < 4; ++i) sums[i] += term(double{floats[at + i]});
  for (; at < floats.size(); ++at) sums[0] += term(double{floats[at]});
  return sums[0] + sums[1] + sums[2] + sums[3];
}

double length_of(std::span<const float> floats) {
  return std::sqrt(sum_of(floats, [](double each) { return each * each; }));
}

double distance_of(Metric metric, double dot, double lengths) {
  if (metric == Metric::inner_product) return 1 - dot;
  return lengths == 0 ? 1 : std::clamp(1 - dot / lengths, 0.0, 2.0);
}

double distance_in_doubles(const Space& space, Bytes first, Bytes second) {
  std::vector<double> a, b;
  decode(space, first, a);
  decode(space, second, b);
  double gaps = 0, dot = 0, square_of_a = 0, square_of_b = 0;
  for (std::size_t i = 0; i < a.size(); ++i) {
    gaps += (a[i] - b[i]) * (a[i] - b[i]);
    dot += a[i] * b[i];
    square_of_a += a[i] * a[i];
    square_of_b += b[i] * b[i];
  }
  if (space.metric == Metric::l2) return gaps;
  return distance_of(space.metric, dot, std::sqrt(square_of_a * square_of_b));
}

}  // namespace

Coder::Coder(const GraphOptions& options)
    : space_(options.space),
      kernels_(kernels()),
      bits_(bits_of(options)),
      packed_(bits_ == 4 ? kernels_.of_4_bits : kernels_.of_8_bits),
      words_((std::size_t{space_.dimension} * bits_ + 127) / 128 * 8),
      share_of_error_(options.links == 0 ? 1 : std::min(1.0, 3 / std::sqrt(space_.dimension))),
      per_dimension_(1.0 / space_.dimension) {}

std::size_t Coder::code_bytes() const {
  return bits_ == 0 ? sizeof(CodeHead) + space_.dimension * sizeof(float) : kPackedAt + 2 * words_;
}

std::vector<float> Coder::prepare(Bytes vector) const {
  std::vector<float> floats;
  decode(space_, vector, floats);
  if (space_.metric != Metric::cosine) return floats;
  const double length = length_of(floats), factor = length == 0 ? 0 : 1 / length;
  for (float& each : floats) each = static_cast<float>(each * factor);
  return floats;
}

// The error covers only the rounding of these figures themselves.
CodeHead Coder::describe(double offset, double step, std::span<const std::int16_t> integers) const {
  std::int64_t sum = 0, squares = 0;
  for (const std::int32_t integer : integers) {
    sum += integer;
    squares += std::int64_t{integer} * integer;
  }
  const double middle = static_cast<double>(sum) * per_dimension_, mean = offset + step * middle;
  const double spread =
      std::max(0.0, static_cast<double>(squares) - static_cast<double>(sum) * middle);
  return {.mean = saturated(mean),
          .step = static_cast<float>(step),
          .error = saturated(4e-4 * step * std::sqrt(spread) +
                             2e-7 * std::abs(mean) * std::sqrt(space_.dimension)),
          .spread = static_cast<float>(spread),
          .sum = static_cast<std::int32_t>(sum)};
}

void Coder::encode(Bytes vector, char* code) const {
  std::vector<float> floats = prepare(vector);
  if (bits_ != 0) return quantise(floats, code);
  store_to(code, CodeHead{.error = saturated(2e-6 * length_of(floats))});
  std::memcpy(code + sizeof(CodeHead), floats.data(), floats.size() * sizeof(float));
}

void Coder::quantise(std::span<float> floats, char* code) const {
  const auto mean =
      static_cast<float>(sum_of(floats, [](double each) { return each; }) * per_dimension_);
  std::array<std::pair<float, std::size_t>, kExceptions> farthest;  // the nearest comes first
  farthest.fill({-1, 0});
  for (std::size_t i = 0; i < floats.size(); ++i) {
    const float distance = std::abs(floats[i] / 2 - mean / 2);
    if (distance <= farthest[0].first) [[likely]]
      continue;
    std::size_t place = 0;
    for (; place + 1 < kExceptions && farthest[place + 1].first < distance; ++place)
      farthest[place] = farthest[place + 1];
    farthest[place] = {distance, i};
  }
  std::array<float, kExceptions> hidden{};
  for (std::size_t k = 0; k < kExceptions; ++k)
    hidden[k] = std::exchange(floats[farthest[k].second], mean);
  const auto [low, high] = kernels_.range(floats.data(), floats.size());
  for (std::size_t k = 0; k < kExceptions; ++k) floats[farthest[k].second] = hidden[k];
  const auto step = static_cast<float>(
      std::max({(double{high} - low) / ((1U << bits_) - 1),
                (2.0 * farthest.back().first + mean - low) / kIntegerMax, kStepMin}));
  std::vector<std::int16_t> integers(words_ * 16 / bits_);
  const double squares =
      kernels_.round_to_steps(floats.data(), floats.size(), low, step, integers.data());
  CodeHead head = describe(low, step, integers);
  head.error = saturated(head.error + step * std::sqrt(squares));
  store_to(code, head);
  for (char* at = code + sizeof head; const auto& [distance, i] : farthest) {
    store_to(at, Exception{static_cast<std::uint16_t>(i), std::exchange(integers[i], 0)});
    at += sizeof(Exception);
  }
  // Four words are packed at a time, which works because no integer is negative.
  for (std::size_t word = 0; word < words_; word += 4) {
    std::uint64_t bits = 0;
    for (std::size_t i = word, shift = 0; shift < 16; i += words_, shift += bits_)
      bits |= load<std::uint64_t>(reinterpret_cast<const char*>(&integers[i])) << shift;
    store_to(code + kPackedAt + 2 * word, bits);
  }
}

Target Coder::target_of(Bytes vector) const {
  Target target;
  target.is_product = space_.metric == Metric::inner_product;
  std::vector<float> floats = prepare(vector);
  if (bits_ == 0) {
    target.head.error = saturated(2e-6 * length_of(floats));
    target.floats = std::move(floats);
    return target;
  }
  const auto [low, high] = kernels_.range(floats.data(), floats.size());
  // The dot product with any packed integers must fit into 32 bits.
  const double most = std::min(kIntegerMax, 0x1p31 / (1U << bits_) * per_dimension_ - 1);
  const auto step = static_cast<float>(std::max(std::max(-low, high) / most, kStepMin));
  target.integers.resize(words_ * 16 / bits_);
  const double squares =
      kernels_.round_to_steps(floats.data(), floats.size(), 0, step, target.integers.data());
  target.head = describe(0, step, target.integers);
  target.head.error = saturated(target.head.error + step * std::sqrt(squares));
  return target;
}

void Coder::unpack(const char* code, Target& target) const {
  target.head = load<CodeHead>(code);
  if (bits_ == 0) {
    target.floats.resize(space_.dimension);
    std::memcpy(target.floats.data(), code + sizeof(CodeHead), space_.dimension * sizeof(float));
    return;
  }
  target.integers.resize(words_ * 16 / bits_);
  packed_.unpack(code + kPackedAt, words_, target.integers.data());
  for (std::size_t at = sizeof(CodeHead); at < kPackedAt; at += sizeof(Exception))
    target.integers[load<Exception>(code + at).dimension] = load<Exception>(code + at).integer;
}

float Coder::estimate(const Target& target, const char* code) const {
  const bool is_product = target.is_product;
  // Only the zero vector has no error. It is at a right angle to every vector.
  if (space_.metric == Metric::cosine &&
      (target.head.error == 0 || load<CodeHead>(code).error == 0)) [[unlikely]]
    return 2;
  if (bits_ == 0) {
    const float* const floats = target.floats.data();
    code += sizeof(CodeHead);
    return saturated(is_product ? -kernels_.products(floats, code, space_.dimension).dot
                                : kernels_.squared_distance(floats, code, space_.dimension));
  }
  std::int64_t dot = packed_.dot(target.integers.data(), code + kPackedAt, words_);
  for (std::size_t at = sizeof(CodeHead); at < kPackedAt; at += sizeof(Exception)) {
    const auto exception = load<Exception>(code + at);
    dot += std::int64_t{exception.integer} * target.integers[exception.dimension];
  }
  const CodeHead &a = target.head, b = load<CodeHead>(code);
  const double step_of_a = a.step, step_of_b = b.step, gap = double{a.mean} - b.mean;
  const double centred =
      step_of_a * step_of_b *
      (static_cast<double>(dot) - static_cast<double>(a.sum) * b.sum * per_dimension_);
  if (is_product) return saturated(-centred - double{a.mean} * b.mean * space_.dimension);
  // On average, the errors of both have increased the squared distance by their own squares.
  return saturated(gap * gap * space_.dimension + step_of_a * step_of_a * a.spread +
                   step_of_b * step_of_b * b.spread - 2 * centred - double{a.error} * a.error -
                   double{b.error} * b.error);
}

double Coder::length_behind(const CodeHead& head) const {
  if (bits_ == 0) return head.error / 2e-6;
  return std::sqrt(double{head.mean} * head.mean * space_.dimension +
                   double{head.step} * head.step * head.spread);
}

// The error of the code points in a random direction, and that of the target is negligible.
double Coder::deviation(const Target& target, const char* code, float estimate) const {
  if (bits_ == 0) return 0;
  const double along_one_direction = load<CodeHead>(code).error * std::sqrt(per_dimension_);
  if (target.is_product) return length_behind(target.head) * along_one_direction;
  return 2 * std::sqrt(std::max(estimate, 0.0F)) * along_one_direction;
}

double Coder::least_distance(const Target& target, const char* code, float estimate) const {
  constexpr double kRounding = 1e-5;  // of floats, here and in the exact distance
  const CodeHead &a = target.head, b = load<CodeHead>(code);
  if (space_.metric == Metric::inner_product) {
    if (std::abs(estimate) == FLT_MAX) return -DBL_MAX;
    const double doubt = length_behind(a) * b.error + (length_behind(b) + b.error) * a.error;
    return 1 + estimate - doubt * share_of_error_ - kRounding * (1 + std::abs(estimate));
  }
  const double errors = double{a.error} + b.error;
  const double squares = bits_ == 0 ? 0 : double{a.error} * a.error + double{b.error} * b.error;
  const double between_codes = std::sqrt(std::max(0.0, estimate + squares));
  const double certain = std::pow(std::max(0.0, between_codes - errors), 2);
  const double likely =
      share_of_error_ == 1 ? 0 : estimate - 2 * between_codes * errors * share_of_error_;
  const double least = std::max(certain, likely) * (1 - kRounding);
  return space_.metric == Metric::l2 ? least : least / 2 - kRounding;
}

Probe::Probe(const Coder& coder, Bytes vector)
    : coder_(coder), vector_(vector), target_(coder.target_of(vector)) {
  decode(coder.space(), vector, floats_);
  length_ = coder.space().metric == Metric::l2 ? 0 : length_of(floats_);
}

// Floats serve unless a sum has left their range.
double Probe::distance_to(Bytes vector) const {
  const Space& space = coder_.space();
  const Kernels& kernels = coder_.kernels_;
  if (space.element == Element::float64) return distance_in_doubles(space, vector_, vector);
  std::vector<float> decoded;
  if (space.element != Element::float32) decode(space, vector, decoded);
  const char* const other =
      decoded.empty() ? vector.data() : reinterpret_cast<const char*>(decoded.data());
  if (space.metric == Metric::l2) {
    const float sum = kernels.squared_distance(floats_.data(), other, floats_.size());
    if (std::isfinite(sum)) return sum;
  } else if (const auto [dot, square] = kernels.products(floats_.data(), other, floats_.size());
             std::isfinite(dot) && std::isnormal(square) && length_ > 1e-15) {
    return static_cast<float>(distance_of(space.metric, dot, length_ * std::sqrt(double{square})));
  }
  return distance_in_doubles(space, vector_, vector);
}

}  // namespace banyan::vectors
