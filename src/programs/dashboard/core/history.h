// History: the load of the last hour, of each node and of all together.
//
// Invariants   All have a sample at the same times, at most kSamplesMax of them: 12 KB a node. What
//              was not known then is kUnknown, never 0.
// Threads      None. The time comes with look().
#pragma once

#include <array>
#include <deque>
#include <map>
#include <string>

#include "operations/survey.h"

namespace banyan::dashboard {

class History {
 public:
  static constexpr UnixMs kInterval = 10'000;
  static constexpr std::size_t kSamplesMax = 360;
  static constexpr std::int64_t kUnknown = -1;

  // Of all nodes: the sum of requests, the memory of the primaries, and the highest of the others.
  static constexpr std::size_t kRequests = 0, kMemory = 1, kBehind = 2;
  static constexpr std::size_t kCpu = 3;  // in percent of a core
  static constexpr std::size_t kMeasures = 4;
  using Sample = std::array<std::int64_t, kMeasures>;

  void look(const Survey& survey, UnixMs now);  // once a second
  // {"end":TIME,"interval_ms":10000,"requests_per_s":[null,12],...}; "" for all nodes together.
  std::string write(const std::string& address) const;

 private:
  struct Counters {  // of a node, when it was last looked at
    std::string run_id;
    UnixMs time;
    std::int64_t commands, cpu_ms;
  };

  Sample measure(const std::string& address, const Node& node);

  UnixMs last_ = 0;
  std::map<std::string, Counters> counters_;
  std::map<std::string, std::deque<Sample>> samples_;
};

}  // namespace banyan::dashboard
