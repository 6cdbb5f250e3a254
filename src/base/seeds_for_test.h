// The seeds that a unit test tries of a simulated world or a model.
//
//   const Seeds seeds = seeds_for_test(300);
//   for (const std::uint64_t seed : seeds) ...
//
// Without sanitizers these are all seeds from 1 to the count, and under a sanitizer the first half.
// A short run of ./dev test sets BANYAN_SEED_SHARE to "0/20", and then gets the first twentieth of
// all seeds, at least one. The rounds of ./dev soak take the other shares.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>

#include "base/check.h"

namespace banyan {

struct Seeds {
  struct Iterator {
    std::uint64_t seed;
    std::uint64_t operator*() const { return seed; }
    void operator++() { ++seed; }
    bool operator==(const Iterator&) const = default;
  };
  Iterator begin() const { return {first}; }
  Iterator end() const { return {first + count}; }

  std::uint64_t first, count;
  // False for a share. What a test expects of all its seeds together, such as one failover in each
  // on average, need not hold for a few of them.
  bool is_whole;
};

constexpr std::uint64_t half_under_sanitizers(std::uint64_t count) {
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
  return count / 2;
#else
  return count;
#endif
}

// As seeds_for_test(), but a sanitizer does not halve them.
inline Seeds unhalved_seeds_for_test(std::uint64_t count) {
  const char* const text = std::getenv("BANYAN_SEED_SHARE");
  if (text == nullptr) return {1, count, true};
  unsigned share = 0, shares = 0;
  CHECK(std::sscanf(text, "%u/%u", &share, &shares) == 2 && share < shares);
  const std::uint64_t before = count * share / shares, last = count * (share + 1) / shares;
  return {before + 1, std::max<std::uint64_t>(last - before, 1), false};
}

inline Seeds seeds_for_test(std::uint64_t count) {
  Seeds seeds = unhalved_seeds_for_test(count);
  if (seeds.is_whole) seeds.count = std::max<std::uint64_t>(half_under_sanitizers(count), 1);
  return seeds;
}

// Whether a world runs a seed a second time, to show that the events are the same. A short run does
// that for the same seeds without sanitizers, where it is ten times faster.
inline bool runs_twice(const Seeds& seeds) {
  return seeds.is_whole || half_under_sanitizers(2) == 2;
}

}  // namespace banyan
