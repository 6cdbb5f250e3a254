// Condition: what an alert says about a deployment, and when a change of it is worth a message.
//
// Vocabulary   A *lost primary* is a node that stopped answering while it was a primary. It stays
//              lost until it answers again or is removed, even if a replica has replaced it at
//              once. An *incident* lasts from the first condition that is not fine until the next
//              fine one.
// Threads      None; these are values and pure functions.
#pragma once

#include <set>
#include <string>

#include "operations/judge.h"
#include "programs/dashboard/core/operations.h"

namespace banyan::dashboard::alerts {

enum class Severity : std::uint8_t { none, warning, critical };
const char* name_of(Severity severity);

struct Condition {
  Severity severity = Severity::none;
  std::string headline = {};
  std::set<std::string> lost_primaries = {};

  bool operator==(const Condition&) const = default;
};

// Derives the condition from successive observations of a deployment.
class ConditionTracker {
 public:
  Condition look(const Survey& survey, const Verdict& verdict);
  // Takes over the lost primaries that another process has announced.
  void remember(const std::set<std::string>& lost) { suspects_.insert(lost.begin(), lost.end()); }

 private:
  std::set<std::string> suspects_;  // the primaries and lost primaries at the last look()
};

// A planned handover can look like an outage for one round of polls. Other changes must last a
// while, so that a short failover makes one message and not one for each of its phases.
inline constexpr Duration kOutageDelay = 2s, kChangeDelay = 10s;

// Returns for how long the condition must have differed from the one that was last announced
// before it is announced, or nothing if there is no news.
std::optional<Duration> delay_of_news(const Condition& announced, const Condition& present);

}  // namespace banyan::dashboard::alerts
