// HotKeys: the keys that the clients of one worker currently use most.
//
// How it works  About one request in 64 is *sampled*: its keys are recorded, and overwrite the
//               oldest samples. The samples are counted only when the rates are requested.
// Invariants    The chance that a key is sampled depends only on its share of the requests. The
//               distance between samples varies, so keys in a regular pattern are not missed.
// Threads       Only the worker's thread uses it.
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
  static constexpr Duration kWindow = 10s;  // older samples are ignored
  using Rates = std::map<std::string, double>;

  explicit HotKeys(std::uint64_t seed) : rng_(seed) {}

  // Returns true if this request is to be sampled. It is called for each request and must be fast.
  bool is_due() { return --until_next_ == 0; }
  // Records the keys of a request for which is_due() returned true.
  void sample(std::span<const Bytes> words, Instant now);
  // Returns the estimated requests per second for each key.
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
  std::vector<Sample> samples_;  // a ring buffer once it is full
  std::size_t next_ = 0;         // the sample that is written next
  std::vector<std::size_t> keys_;
};

}  // namespace banyan::proxy
