#include "protocols/cluster/types.h"

#include <algorithm>

#include "base/check.h"

namespace banyan::cluster {

std::optional<NodeId> NodeId::parse(Bytes text) {
  const auto is_fit = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); };
  if (text.size() != kBytes || !std::ranges::all_of(text, is_fit)) return std::nullopt;
  NodeId id;
  std::ranges::copy(text, id.text_.begin());
  return id;
}

SlotSet SlotSet::from_bytes(Bytes bitmap) {
  CHECK(bitmap.size() == kBytes);
  SlotSet set;
  if (bitmap.find_first_not_of('\0') == Bytes::npos) return set;
  Bits& bits = set.own();
  for (std::size_t i = 0; i < bits.words.size(); ++i) {
    bits.words[i] = load<std::uint64_t>(bitmap.data() + 8 * i);
    bits.count += static_cast<std::size_t>(std::popcount(bits.words[i]));
  }
  return set;
}

std::string SlotSet::bytes() const {
  std::string bitmap(kBytes, '\0');
  for (std::size_t i = 0; bits_ && i < bits_->words.size(); ++i)
    store_to(bitmap.data() + 8 * i, bits_->words[i]);
  return bitmap;
}

SlotSet::Bits& SlotSet::own() {
  if (!bits_) bits_ = std::make_shared<Bits>();
  if (bits_.use_count() > 1) bits_ = std::make_shared<Bits>(*bits_);
  return *bits_;
}

void SlotSet::add(Slot slot) {
  if (has(slot)) return;
  Bits& bits = own();
  bits.words[slot / 64] |= std::uint64_t{1} << (slot % 64);
  ++bits.count;
}

void SlotSet::add(Range range) {
  for (std::size_t slot = range.first; slot <= range.last; slot = (slot | 63) + 1) {
    const std::size_t last = std::min<std::size_t>(slot | 63, range.last);
    const std::uint64_t mask = ~std::uint64_t{0} >> (63 - (last - slot)) << (slot % 64);
    Bits& bits = own();
    bits.count += static_cast<std::size_t>(std::popcount(mask & ~bits.words[slot / 64]));
    bits.words[slot / 64] |= mask;
  }
}

SlotSet SlotSet::without(const SlotSet& other) const {
  const std::size_t common = count_common(other);
  if (common == count()) return {};
  SlotSet rest = *this;
  if (common == 0) return rest;
  Bits& bits = rest.own();
  for (std::size_t i = 0; i < bits.words.size(); ++i) bits.words[i] &= ~other.bits_->words[i];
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
  for (std::size_t i = 0; bits_ && other.bits_ && i < bits_->words.size(); ++i)
    count += static_cast<std::size_t>(std::popcount(bits_->words[i] & other.bits_->words[i]));
  return count;
}

std::vector<SlotSet::Range> SlotSet::ranges() const {
  std::vector<Range> result;
  for (std::size_t i = 0; bits_ && i < bits_->words.size(); ++i) {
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
