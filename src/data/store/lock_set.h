// LockSet: a set of partitions, such as those whose locks a command needs.
//
// Most sets have one member, so the set also records which of its words are not zero. Every
// operation but construction and copying visits only these.
//
// Threads   None.
#pragma once

#include <array>
#include <bit>
#include <cstdint>

namespace banyan::store {

// A keyspace has a power of two of partitions between these (Keyspace::partition_count()).
inline constexpr unsigned kPartitionsMin = 64, kPartitionsMax = 1024;

inline unsigned partition_of(std::uint32_t table) { return table % kPartitionsMax; }

// Calls fn(number) for each bit that is set, in ascending order.
template <class Fn>
void for_each_bit(std::uint64_t bits, const Fn& fn) {
  for (; bits != 0; bits &= bits - 1) fn(static_cast<unsigned>(std::countr_zero(bits)));
}

class LockSet {
 public:
  static constexpr unsigned kWords = kPartitionsMax / 64;

  LockSet() = default;
  explicit LockSet(unsigned partition) { add(partition); }
  // The first `count` partitions. Requires: `count` is a multiple of 64.
  static LockSet first(unsigned count) {
    LockSet set;
    for (unsigned w = 0; w < count / 64; ++w) set.words_[w] = ~std::uint64_t{0};
    set.used_words_ = bit(count / 64) - 1;
    return set;
  }

  bool empty() const { return used_words_ == 0; }
  bool contains(unsigned partition) const { return (words_[partition / 64] & bit(partition)) != 0; }
  unsigned size() const {
    int count = 0;
    for_each_bit(used_words_, [&](unsigned w) { count += std::popcount(words_[w]); });
    return static_cast<unsigned>(count);
  }
  // Calls fn(partition) in ascending order, which is the order in which locks are taken.
  template <class Fn>
  void for_each(const Fn& fn) const {
    for_each_bit(used_words_, [&](unsigned w) {
      for_each_bit(words_[w], [&](unsigned number) { fn(w * 64 + number); });
    });
  }
  friend bool operator==(const LockSet&, const LockSet&) = default;

  void add(unsigned partition) {
    words_[partition / 64] |= bit(partition);
    used_words_ |= bit(partition / 64);
  }
  void remove(unsigned partition) {
    words_[partition / 64] &= ~bit(partition);
    if (words_[partition / 64] == 0) used_words_ &= ~bit(partition / 64);
  }
  LockSet& operator|=(const LockSet& other) {
    for_each_bit(other.used_words_, [&](unsigned w) { words_[w] |= other.words_[w]; });
    used_words_ |= other.used_words_;
    return *this;
  }
  friend LockSet operator|(LockSet set, const LockSet& other) { return set |= other; }
  void clear() {
    for_each_bit(used_words_, [&](unsigned w) { words_[w] = 0; });
    used_words_ = 0;
  }

  // The representation, which SharedReads copies into atomic words.
  std::uint64_t used_words() const { return used_words_; }
  std::uint64_t word(unsigned number) const { return words_[number]; }

 private:
  static std::uint64_t bit(unsigned number) { return std::uint64_t{1} << (number % 64); }

  std::uint64_t used_words_ = 0;
  std::array<std::uint64_t, kWords> words_{};
};

inline LockSet lock_of_table(std::uint32_t table) { return LockSet(partition_of(table)); }

}  // namespace banyan::store
