// Report: what the balancer has decided and found. Its JSON is the answer of the dashboard's API, a
// record in the dashboard's store, and a part of the status of a resource in Kubernetes.
//
// Invariants   A report does not change while the load stays the same, so it is seldom written.
// Threads      None; values.
// Failure      read_report() passes over what it does not know.
#pragma once

#include <optional>

#include "balancer/settings.h"
#include "json/writer.h"
#include "operations/finding.h"

namespace banyan::balancer {

struct Decision {
  // A decision is `done` only when its effect has been measured. A dry run's are `proposed`.
  enum class State : std::uint8_t { proposed, running, done, stopped };
  UnixMs time;
  State state;
  std::string action, reason, effect = {};  // sentences

  bool operator==(const Decision&) const = default;
};

struct Report {
  static constexpr std::size_t kDecisionsMax = 20;

  Mode mode = Mode::off;
  std::string activity = {};  // a sentence
  int shards_needed = 0;      // 0: not known yet
  std::optional<Duration> time_until_full = {};
  std::vector<Decision> decisions = {};  // the newest last
  std::vector<operations::Finding> findings = {};
};

// For the decisions of a balancer that has ended: marks the running one as stopped.
std::vector<Decision> without_running(std::vector<Decision> decisions);

void write_report(json::Writer& out, const Report& report);
Report read_report(const resp::Value& json);

}  // namespace banyan::balancer
