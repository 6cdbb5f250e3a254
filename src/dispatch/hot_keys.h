// HotKeys: one session of HOTKEYS, which finds the keys that cost most time and traffic.
//
// How it works Each worker adds up the costs of the keys that it meets. When its table is full, it
//              forgets the keys that are in the lighter three quarters by both measures. A key that
//              is hot only later is still found; its figures lack what was forgotten.
// Threads      note(): each worker for itself, inside the gate. The rest: alone on the node.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "base/time.h"
#include "data/store/keyspace.h"

namespace banyan::dispatch {

class HotKeys {
 public:
  struct Cost {
    std::uint64_t ticks = 0, bytes = 0;
    void add(const Cost& more) {
      ticks += more.ticks;
      bytes += more.bytes;
    }
  };
  struct Totals {
    Cost all, selected, sampled;  // of all commands, those in the slots, and those in the sample
  };
  struct Request {
    bool by_time = false, by_bytes = false;
    std::size_t count = 10;
    std::uint64_t sample_ratio = 1;
    std::set<std::uint32_t> slots{};  // empty: all
    UnixMs started = 0, ends = INT64_MAX;
    double user_seconds = 0, system_seconds = 0;  // of the process, at the start
  };
  using Ranking = std::vector<std::pair<std::string, std::uint64_t>>;

  HotKeys(Request asked, std::size_t workers) : request(std::move(asked)), shares_(workers) {}

  bool is_active(UnixMs now) const { return now < request.ends; }
  // The cost is divided among the keys.
  void note(unsigned worker, std::span<const store::Key> keys, Cost cost, Rng& rng);
  Totals totals() const;
  Ranking ranking(std::uint64_t Cost::* measure) const;

  Request request;

 private:
  static constexpr std::size_t kKeysMax = 4096;
  using Costs = std::unordered_map<std::string, Cost>;
  struct alignas(64) Share {
    Costs keys;
    Totals totals;
  };
  static void forget_light(Costs& keys);

  std::vector<Share> shares_;
};

}  // namespace banyan::dispatch
