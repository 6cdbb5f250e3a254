// HashSlots: finds small values, such as numbers and pointers, by a hash. The caller owns the keys,
// and tells whether a value belongs to the one that it looks for.
//
// How it works  A table probes linearly, and doubles or halves as a whole. SplitHashSlots consists
//               of 256 such tables once it has many values, so that one step moves only a small
//               share of them.
// Threads       None.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/touch.h"

namespace banyan::search {

template <class T>
class HashSlots {
 public:
  template <class IsWanted>
  std::optional<T> find(std::uint64_t hash, const IsWanted& is_wanted) const {
    if (slots_.empty()) return std::nullopt;
    const std::uint32_t mark = mark_of(hash);
    for (std::size_t at = mark & mask(); slots_[at].mark != 0; at = (at + 1) & mask())
      if (const T value = slots_[at].value; slots_[at].mark == mark && is_wanted(value))
        return value;
    return std::nullopt;
  }
  void prefetch(std::uint64_t hash) const {
    if (!slots_.empty()) prefetch_line(&slots_[mark_of(hash) & mask()]);
  }

  void insert(std::uint64_t hash, T value) {
    if (4 * ++size_ > 3 * slots_.size()) resize(std::max(kSlotsMin, 2 * slots_.size()));
    place({mark_of(hash), value});
  }
  // Requires: the value is there.
  void erase(std::uint64_t hash, T value) {
    std::size_t gap = mark_of(hash) & mask();
    for (; slots_[gap].value != value; gap = (gap + 1) & mask()) CHECK(slots_[gap].mark != 0);
    CHECK(slots_[gap].mark == mark_of(hash));
    for (std::size_t at = (gap + 1) & mask(); slots_[at].mark != 0; at = (at + 1) & mask()) {
      if (((at - slots_[at].mark) & mask()) < ((at - gap) & mask())) continue;
      slots_[gap] = slots_[at];
      gap = at;
    }
    slots_[gap] = {};
    if (8 * --size_ < slots_.size() && slots_.size() > kSlotsMin) resize(slots_.size() / 2);
  }
  void clear() {
    slots_.size() > 16 * kSlotsMin ? void(slots_ = std::vector<Slot>())
                                   : std::fill(slots_.begin(), slots_.end(), Slot());
    size_ = 0;
  }

  template <class Visit>
  void for_each(const Visit& visit) const {
    for (const Slot& slot : slots_)
      if (slot.mark != 0) visit(T{slot.value});
  }
  std::size_t memory_bytes() const { return slots_.size() * sizeof(Slot); }

 private:
  template <class>
  friend class SplitHashSlots;

  struct [[gnu::packed]] Slot {
    std::uint32_t mark = 0;  // 0 means that the slot is free
    T value = {};
  };
  static constexpr std::size_t kSlotsMin = 4;

  static std::uint32_t mark_of(std::uint64_t hash) {
    return static_cast<std::uint32_t>(hash) | 1U << 31;
  }
  std::size_t mask() const { return slots_.size() - 1; }
  void place(Slot slot) {
    std::size_t at = slot.mark & mask();
    while (slots_[at].mark != 0) at = (at + 1) & mask();
    slots_[at] = slot;
  }
  void resize(std::size_t count) {
    std::vector<Slot> old(count);
    old.swap(slots_);
    for (const Slot& slot : old)
      if (slot.mark != 0) place(slot);
  }

  std::vector<Slot> slots_;
  std::size_t size_ = 0;
};

template <class T>
class SplitHashSlots {
 public:
  const HashSlots<T>& of(std::uint64_t hash) const {
    return parts_.empty() ? whole_ : parts_[part_of(hash)];
  }
  void insert(std::uint64_t hash, T value) {
    if (parts_.empty() && whole_.size_ == kWholeMax) split();
    (parts_.empty() ? whole_ : parts_[part_of(hash)]).insert(hash, value);
  }
  void erase(std::uint64_t hash, T value) {
    (parts_.empty() ? whole_ : parts_[part_of(hash)]).erase(hash, value);
  }
  template <class Visit>
  void for_each(const Visit& visit) const {
    whole_.for_each(visit);
    for (const HashSlots<T>& part : parts_) part.for_each(visit);
  }
  std::size_t memory_bytes() const {
    std::size_t bytes = whole_.memory_bytes() + parts_.size() * sizeof(HashSlots<T>);
    for (const HashSlots<T>& part : parts_) bytes += part.memory_bytes();
    return bytes;
  }

 private:
  static constexpr std::size_t kParts = 256, kWholeMax = 6000;

  // A slot keeps 31 bits of its hash, and the lower 23 choose its place in the part.
  static std::size_t part_of(std::uint64_t hash) { return (hash >> 23) % kParts; }
  void split() {
    parts_.resize(kParts);
    for (const HashSlots<T> old = std::exchange(whole_, {}); const auto& slot : old.slots_)
      if (slot.mark != 0) parts_[part_of(slot.mark)].insert(slot.mark, slot.value);
  }

  HashSlots<T> whole_;
  std::vector<HashSlots<T>> parts_;
};

}  // namespace banyan::search
