#include "protocols/cluster/types.h"

#include <algorithm>

#include "base/check.h"

namespace banyan::cluster {

std::optional<NodeId> NodeId::parse(Bytes text) {
  // Letters and digits follow each other at random in an id, so the processor would mispredict the
  // branches of a test for two ranges. A lookup in a table has no such branch.
  static constexpr auto kIsFit = [] {
    std::array<bool, 256> table{};
    for (const char c : Bytes("0123456789abcdefghijklmnopqrstuvwxyz"))
      table[static_cast<std::uint8_t>(c)] = true;
    return table;
  }();
  const auto is_fit = [](char c) { return kIsFit[static_cast<std::uint8_t>(c)]; };
  if (text.size() != kBytes || !std::ranges::all_of(text, is_fit)) return std::nullopt;
  NodeId id;
  std::ranges::copy(text, id.text_.begin());
  return id;
}

SlotSet SlotSet::from_bytes(Bytes bitmap) {
  CHECK(bitmap.size() == kBytes);
  SlotSet set;
  for (std::size_t i = 0; i < kBytes / 8; ++i)
    if (const auto word = load<std::uint64_t>(bitmap.data() + 8 * i); word != 0)
      set.own().add(i, word);
  return set;
}

std::string SlotSet::bytes() const {
  std::string bitmap(kBytes, '\0');
  for (std::size_t i = begin_word(); i < end_word(); ++i)
    store_to(bitmap.data() + 8 * i, bits_->words[i]);
  return bitmap;
}

SlotSet::Bits& SlotSet::own() {
  if (!bits_) bits_ = std::make_shared<Bits>();
  if (bits_.use_count() > 1) bits_ = std::make_shared<Bits>(*bits_);
  return *bits_;
}

void SlotSet::Bits::add(std::size_t word, std::uint64_t mask) {
  count += static_cast<std::size_t>(std::popcount(mask & ~words[word]));
  words[word] |= mask;
  begin = std::min(begin, word);
  end = std::max(end, word + 1);
}

void SlotSet::add(Slot slot) {
  if (!has(slot)) own().add(slot / 64, std::uint64_t{1} << (slot % 64));
}

void SlotSet::add(Range range) {
  for (std::size_t slot = range.first; slot <= range.last; slot = (slot | 63) + 1) {
    const std::size_t last = std::min<std::size_t>(slot | 63, range.last);
    const std::uint64_t mask = ~std::uint64_t{0} >> (63 - (last - slot)) << (slot % 64);
    own().add(slot / 64, mask);
  }
}

SlotSet SlotSet::without(const SlotSet& other) const {
  const std::size_t common = count_common(other);
  if (common == count()) return {};
  SlotSet rest = *this;
  if (common == 0) return rest;
  Bits& bits = rest.own();
  for (std::size_t i = bits.begin; i < bits.end; ++i) bits.words[i] &= ~other.bits_->words[i];
  bits.count -= common;
  return rest;
}

void SlotSet::remove(Slot slot) {
  if (!has(slot)) return;
  Bits& bits = own();
  bits.words[slot / 64] &= ~(std::uint64_t{1} << (slot % 64));
  if (--bits.count == 0) bits_.reset();
}

std::size_t SlotSet::count_common(const SlotSet& other) const {
  std::size_t count = 0;
  const std::size_t end = std::min(end_word(), other.end_word());
  for (std::size_t i = std::max(begin_word(), other.begin_word()); i < end; ++i)
    if (const std::uint64_t common = bits_->words[i] & other.bits_->words[i]; common != 0)
      count += static_cast<std::size_t>(std::popcount(common));
  return count;
}

std::vector<SlotSet::Range> SlotSet::ranges() const {
  std::vector<Range> result;
  for (std::size_t i = begin_word(); i < end_word(); ++i) {
    for (std::uint64_t word = bits_->words[i]; word != 0;) {
      const int begin = std::countr_zero(word), end = begin + std::countr_one(word >> begin);
      const auto slot_at = [&](int bit) {
        return static_cast<Slot>(i * 64 + static_cast<std::size_t>(bit));
      };
      if (result.empty() || result.back().last + 1 != slot_at(begin))
        result.push_back({.first = slot_at(begin)});
      result.back().last = slot_at(end - 1);
      word = end == 64 ? 0 : word >> end << end;
    }
  }
  return result;
}

}  // namespace banyan::cluster
