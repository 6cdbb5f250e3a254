// HotKeys: the keys that the clients of one worker use most, now.
//
// How it works  Of about 64 requests one is *sampled*: its keys are written down, over the oldest.
//               They are counted when they are asked for.
// Invariants    A key is found by its share of all requests; what comes in a regular order is not
//               missed, since the distance from sample to sample varies.
// Threads       The loop's.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/rng.h"
#include "base/time.h"

namespace banyan::proxy {

class HotKeys {
 public:
  static constexpr Duration kWindow = 10s;  // what is older is not now
  using Rates = std::map<std::string, double>;

  explicit HotKeys(std::uint64_t seed) : rng_(seed) {}

  // Hot: once for each request.
  bool is_due() { return --until_next_ == 0; }
  // For those for which it was.
  void sample(std::span<const Bytes> words, Instant now);
  // Requests a second, by key.
  Rates rates(Instant now) const;

 private:
  static constexpr std::uint32_t kDistance = 64;
  static constexpr std::size_t kSamplesMax = 4096, kKeyBytesMax = 128;

  struct Sample {
    std::string key;
    Instant when;
  };

  Rng rng_;
  std::uint32_t until_next_ = 1;
  std::vector<Sample> samples_;  // a ring once it is full
  std::size_t next_ = 0;         // the oldest one then
  std::vector<std::size_t> keys_;
};

}  // namespace banyan::proxy
