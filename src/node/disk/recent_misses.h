// RecentMisses: remembers which cold values have been read lately, so that a value moves back into
// memory only at its second read. A scan of all keys thus displaces nothing and causes no writes.
//
// How it works  It is a table of short hashes in which a new one mostly replaces the old one. It
//               therefore remembers about as many reads as it has places, however fast they come.
// Threads       note(): any worker. resize(): alone on the node.
#pragma once

#include <algorithm>
#include <atomic>
#include <bit>
#include <cstdint>
#include <vector>

#include "base/hash.h"

namespace banyan::node {

class RecentMisses {
 public:
  // The table takes at most a thousandth of the memory limit.
  void resize(std::int64_t memory_limit) {
    const std::size_t places = places_for(memory_limit, kValueBytesMin);
    if (places == tags_.size()) return;
    tags_ = std::vector<std::atomic<std::uint16_t>>(places);
    mask_ = places - 1;
  }
  // It should remember about half as many values as fit into memory. Any thread.
  void fit(std::int64_t memory_limit, std::int64_t mean_value_bytes) {
    mask_ = std::min(places_for(memory_limit, mean_value_bytes), tags_.size()) - 1;
  }

  // Returns whether the key with this hash has been noted a short time ago.
  bool note(std::uint64_t hash) {
    const auto tag = static_cast<std::uint16_t>(hash >> 32 | 1);
    std::atomic<std::uint16_t>& place = tags_[hash & mask_];
    const std::uint16_t old = place.load(std::memory_order_relaxed);
    // Hot keys with the same place must not keep each other out for ever, so the old one stays in
    // one conflict of four. Consecutive draws must be independent, or some orders never succeed.
    const bool stays = old != 0 && old != tag && draw() % 4 == 0;
    if (!stays) place.store(old == tag ? 0 : tag, std::memory_order_relaxed);
    return old == tag;
  }

 private:
  static constexpr std::int64_t kValueBytesMin = 1024;

  std::uint64_t draw() {
    const std::uint64_t state = ++conflicts_ * 0x9e3779b97f4a7c15;
    return fold(state, state ^ 0xe7037ed1a0b428db);
  }

  static std::size_t places_for(std::int64_t memory_limit, std::int64_t value_bytes) {
    const std::int64_t values = memory_limit / std::max(value_bytes, kValueBytesMin);
    return std::bit_floor(static_cast<std::size_t>(std::clamp(values / 2, 16L, 1L << 26)));
  }

  std::vector<std::atomic<std::uint16_t>> tags_;
  std::atomic<std::size_t> mask_ = 0;
  std::atomic<std::uint64_t> conflicts_ = 0;
};

}  // namespace banyan::node
