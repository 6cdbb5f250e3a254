#include "node/replication/planned_failover.h"

#include "base/overloaded.h"
#include "node/clients/pause.h"
#include "node/node.h"

namespace banyan::node {

namespace failover = replication::failover;

Result<> PlannedFailover::begin(const failover::Request& request) {
  const Instant now = node_.main_worker().loop().now();
  TRY_DO(failover_.begin(request, owner_.is_primary(), owner_.view(), now, actions_));
  carry_out();
  return {};
}

Result<> PlannedFailover::abort() {
  if (!failover_.is_on()) return fail("No failover in progress.");
  on(failover::Abort{});
  return {};
}

void PlannedFailover::on_acks() {
  if (failover_.is_on()) on(failover::AcksMoved{});
}

void PlannedFailover::on_other_role() {
  if (failover_.is_on()) on(failover::Overtaken{});
}

// Runs after the link's other events, because it may end the link.
void PlannedFailover::on_hand_over(replication::HandOver to) {
  node_.env().main_loop().post([this, to] {
    const Worker::Inside inside(node_.main_worker());
    on(failover::HandOverMoved{to});
  });
}

void PlannedFailover::tick() {
  if (!failover_.is_on()) return;
  failover_.tick(owner_.view(), node_.main_worker().loop().now(), actions_);
  carry_out();
}

void PlannedFailover::on(const failover::Event& event) {
  failover_.on(event, owner_.view(), node_.main_worker().loop().now(), actions_);
  carry_out();
}

void PlannedFailover::carry_out() {
  if (carrying_out_) return;
  carrying_out_ = true;
  Worker& main = node_.main_worker();
  for (std::size_t i = 0; i < actions_.size(); ++i) {
    const failover::Action action = actions_[i];
    std::visit(overloaded{
                   [&](const LogLine& a) { node_.logger().write(a); },
                   [&](const failover::PauseWrites&) {
                     main.alone([&] {
                       node_.policy().hands_over = true;
                       node_.pause().begin(PausePurpose::failover, main.loop().now(),
                                           Pause::kForEver, dispatch::PauseKind::write);
                       owner_.still_log(true);
                       on(failover::WritesPaused{});
                     });
                   },
                   [&](const failover::ResumeWrites&) {
                     main.alone([&] {
                       node_.policy().hands_over = false;
                       node_.pause().end(PausePurpose::failover);
                     });
                     owner_.still_log(false);
                   },
                   [&](const failover::RequestAcks&) { owner_.append_ack_request(); },
                   [&](const failover::Follow& a) { owner_.hand_over_to(a.target); },
                   [&](const failover::TakeBack&) { owner_.take_back(); },
               },
               action);
  }
  actions_.clear();
  carrying_out_ = false;
}

}  // namespace banyan::node
