// Balancing: runs the balancer (balancer/balancer.h) while this dashboard leads. Each of its moves
// is a job, so users can watch and cancel it, and the next leader finishes it.
//
// Invariants   All dashboards show the report that the leader has put into the Store.
// Threads      The main loop's thread.
// Failure      While the description cannot be read, the last settings stay in effect, and the
//              dashboard shows that as a problem of its own.
#pragma once

#include "balancer/balancer.h"
#include "programs/dashboard/balance_options.h"
#include "programs/dashboard/desk.h"

namespace banyan::dashboard {

class Balancing {
 public:
  // Without --balance, the settings come from the description, which may be empty.
  Balancing(ApiContext& context, BalanceOptions options, std::string description)
      : context_(context), options_(options), description_(std::move(description)) {}

  void look();  // after each refresh of the board

 private:
  void read_settings();
  void take_lead();
  void carry_out(balancer::Balancer::Actions actions);
  Result<> start(const SlotMove& move);
  void watch_job();
  void keep(const balancer::Report& report);

  ApiContext& context_;
  const BalanceOptions options_;
  const std::string description_;
  balancer::Settings settings_ = options_.settings;
  Instant next_reading_ = {};
  std::shared_ptr<balancer::Balancer> balancer_;  // null unless it is on, and this dashboard leads
  std::uint64_t job_ = 0;                         // of the move that is under way
  bool is_writing_ = false;
};

balancer::Report stored_report(const Store& store);

}  // namespace banyan::dashboard
