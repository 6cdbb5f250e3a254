// Balancer: the core that keeps the load of a cluster even, and its size fitting. The operator runs
// it, or else the leading dashboard. It takes a survey and replies, and returns questions and
// changes. Policy (policy.h) decides, and docs/decisions/0087-one-policy-balances-and-sizes.md says
// why.
//
// Threads   None. The time is a parameter.
// Failure   What cannot be done or mended appears in the report.
#pragma once

#include "balancer/culprit.h"
#include "balancer/meter.h"

namespace banyan::balancer {

class Balancer {
 public:
  struct Actions {
    // on_replies() must follow. Until then, look() does nothing.
    std::vector<operations::Order> questions = {};
    std::optional<operations::SlotMove> move = {};
    std::optional<int> shards = {};  // only if the settings have a range
  };

  // Requires: the mode is not `off`. `earlier` are the decisions of a predecessor.
  Balancer(const Settings& settings, std::vector<Decision> earlier)
      : settings_(settings),
        meter_(settings.sample_period()),
        policy_(settings, std::move(earlier)) {}

  const Settings& settings() const { return settings_; }

  // Call this about once a second. `is_occupied` says that the caller is carrying out an operation,
  // which includes the moves that this object has asked for.
  Actions look(const operations::Survey& survey, bool is_occupied, Instant now, UnixMs unix_ms);
  // A question that has failed has an error as its reply.
  void on_replies(std::span<const resp::Value> replies, Instant now);
  void on_move_failed(Bytes why) { policy_.on_move_failed(why); }
  void on_blocked(Bytes why) { policy_.on_blocked(why); }

  Report report() const;

 private:
  enum class Awaited : std::uint8_t { nothing, slots, culprit };

  std::vector<operations::Order> ask_for_culprit(Instant now);
  void update_findings();

  const Settings settings_;
  Meter meter_;
  Policy policy_;
  Awaited awaited_ = Awaited::nothing;
  std::size_t shards_ = 0;
  bool has_seen_migration_ = false;  // of somebody else
  std::optional<Culprit> culprit_;
  std::optional<operations::Finding> skew_finding_, size_finding_;
};

}  // namespace banyan::balancer
