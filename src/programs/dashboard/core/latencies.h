// Latencies: how long commands have taken in the last few seconds, by command and by node.
//
// Servers report totals since their start, which hide the present. This class therefore keeps the
// difference between the last two reports of each node.
//
// Invariants   The commands of tools (base/tools.h) are listed apart, and count for no percentile
//              of a node or of all nodes. A percentile is interpolated within a bucket
//              of the server's histogram, and each bucket is twice as wide as the one before it.
// Threads      None. The time comes with each call.
// Failure      A node that refuses the commands has no figures, and write() lists its error.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "operations/survey.h"
#include "programs/dashboard/core/operations.h"

namespace banyan::dashboard {

// Whether only tools send this command, so that it says nothing about the applications.
bool is_for_tools(Bytes command);

class Latencies {
 public:
  static constexpr Duration kInterval = 5s;  // between two reports of a node

  // Takes the replies to INFO commandstats and to LATENCY HISTOGRAM.
  void on_report(const std::string& address, const resp::Value& stats,
                 const resp::Value& histograms, UnixMs now);
  // Forgets the nodes that do not answer, or that are gone.
  void forget_silent(const Survey& survey);

  // Calls per second between the last two reports. `publish` is a part of `others`.
  struct Rates {
    double housekeeping = 0, others = 0, publish = 0;
  };
  // Returns nothing unless the node reports regularly.
  std::optional<Rates> rates(const std::string& address) const;

  // In these two, an empty address stands for all nodes together.
  std::optional<double> p99_us(const std::string& address) const;
  std::string write(const std::string& address) const;  // the document of /api/latency

 private:
  struct Usage {
    static constexpr std::size_t kBuckets = 32;  // bucket i ends at 1.024 * 2^i microseconds

    std::int64_t calls = 0, us = 0;
    std::array<std::int64_t, kBuckets> buckets = {};

    void add(const Usage& other, int sign = 1);
    std::optional<double> p99_us() const;
  };
  using ByCommand = std::map<std::string, Usage>;
  struct Reports {
    UnixMs time = 0, window_ms = 0;
    ByCommand totals = {}, recent = {};
    std::set<std::string> of_tools = {};  // the names in `recent` that applications have not sent
    Usage of_clients = {};                // the sum of the others
    std::string error = {};
  };

  static ByCommand read(const resp::Value& stats, const resp::Value& histograms);

  std::map<std::string, Reports> nodes_;  // by address
  std::int64_t sentinels_ = 0;
};

}  // namespace banyan::dashboard
