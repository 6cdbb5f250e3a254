#include "protocols/replication/failover.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/overloaded.h"

namespace banyan::replication {

using namespace failover;

namespace {

void say(std::string text, Actions& out) {
  out.emplace_back(LogLine{Level::notice, std::move(text)});
}

const Replica* find(const Replicas& all, const Address& address) {
  const auto found = std::find_if(all.begin(), all.end(), [&](const Replica& replica) {
    return equals_ignoring_case(replica.address.host, address.host) &&
           replica.address.port == address.port;
  });
  return found == all.end() ? nullptr : &*found;
}

}  // namespace

const char* info_name(Failover::State state) {
  using enum Failover::State;
  switch (state) {
    case idle:
      return "no-failover";
    case waiting_for_sync:
      return "waiting-for-sync";
    case in_progress:
      return "failover-in-progress";
  }
  return "unknown";
}

std::string Failover::target_name() const {
  if (!request_.target) return "any replica";
  return fmt::format("{}:{}", printable(request_.target->host), request_.target->port);
}

Result<> Failover::begin(const Request& request, bool is_primary, const View& node, Instant now,
                         Actions& out) {
  const Replicas& all = node.replicas;
  if (is_on()) return fail("FAILOVER already in progress.");
  if (!is_primary) return fail("FAILOVER is not valid when server is a replica.");
  if (all.empty()) return fail("FAILOVER requires connected replicas.");
  if (request.is_forced && (!request.timeout || !request.target))
    return fail("FAILOVER with force option requires both a timeout and target HOST and IP.");
  if (request.target) {
    const Replica* target = find(all, *request.target);
    if (target == nullptr) return fail("FAILOVER target HOST and PORT is not a replica.");
    if (!target->is_online) return fail("FAILOVER target replica is not online.");
  }
  request_ = request;
  say(fmt::format("FAILOVER begins to hand the primary role to {}.", target_name()), out);
  if (awaits_readiness(all))
    say("The handover waits until the replica has built its search indexes.", out);
  state_ = State::waiting_for_sync;
  wanted_.reset();
  is_paused_ = was_asked_ = false;
  deadline_ = request.timeout ? now + *request.timeout : Instant::max();
  // A replica that lags under load catches up only in the pause, which must begin in time.
  pause_at_ = now + std::min<Duration>(kApproachMax, (deadline_ - now) / 2);
  pause_when_near(node, now, out);
  return {};
}

void Failover::on(const Event& event, const View& node, Instant now, Actions& out) {
  const AfterStep<Invariants> checked(*this, &event, node, out);
  if (!is_on()) return;  // late news
  std::visit(
      overloaded{
          [&](const WritesPaused&) {
            wanted_ = node.log_end;
            next_request_ = now;
            look_for_successor(node, now, out);
          },
          [&](const AcksMoved&) { look_for_successor(node, now, out); },
          [&](const HandOverMoved& e) {
            if (state_ != State::in_progress) return;
            if (e.to == HandOver::asked) was_asked_ = true;
            if (e.to == HandOver::accepted) end(now, out);
            if (e.to == HandOver::refused) abort("the replica refused to take over", now, out);
          },
          [&](const Abort&) { abort("a client sent FAILOVER ABORT", now, out); },
          [&](const Overtaken&) {
            say(fmt::format("The handover to {} is cancelled: an election has chosen the primary",
                            target_name()),
                out);
            end(now, out);
          },
      },
      event);
}

void Failover::tick(const View& node, Instant now, Actions& out) {
  const AfterStep<Invariants> checked(*this, nullptr, node, out);
  if (state_ == State::waiting_for_sync) return look_for_successor(node, now, out);
  if (state_ == State::in_progress && !was_asked_ && now >= deadline_)
    abort("this server could not connect to it, or could not log in with masterauth", now, out);
}

const Replica* Failover::successor(const Replicas& all, std::int64_t wanted,
                                   bool must_be_ready) const {
  for (const Replica& replica : all)
    if (replica.is_online && replica.acked >= wanted && !(must_be_ready && replica.is_unready) &&
        (!request_.target || find(all, *request_.target) == &replica))
      return &replica;
  return nullptr;
}

// Request the next acknowledgement as soon as one arrives, so that the replica's offset is current
// and not a second old.
void Failover::pause_when_near(const View& node, Instant now, Actions& out) {
  if (is_paused_) return;
  // That can take minutes, so the acknowledgements of each second suffice.
  if (awaits_readiness(node.replicas)) return;
  if (now < pause_at_ && successor(node.replicas, node.log_end - kNearBytes, true) == nullptr) {
    out.emplace_back(RequestAcks{});
    return;
  }
  pause(now, out);
}

void Failover::pause(Instant now, Actions& out) {
  if (std::exchange(is_paused_, true)) return;
  paused_since_ = now;
  out.emplace_back(PauseWrites{});
}

void Failover::look_for_successor(const View& node, Instant now, Actions& out) {
  if (state_ != State::waiting_for_sync) return;
  // Paused writers do not wait for a replica that has ceased to be ready.
  const Replica* next =
      wanted_ ? successor(node.replicas, *wanted_, has_ready_replica(node.replicas)) : nullptr;
  if (next != nullptr) return hand_over(next->address, now, out);
  if (now >= deadline_) {
    if (!request_.is_forced)
      return abort(awaits_readiness(node.replicas)
                       ? "the replica is still building its search indexes"
                       : "no suitable replica caught up within the timeout",
                   now, out);
    say(fmt::format("Replica {} has not caught up within the timeout. Handing over anyway, because "
                    "of FORCE.",
                    target_name()),
        out);
    return follow(*request_.target, now, out);
  }
  if (!wanted_) return pause_when_near(node, now, out);
  if (now < next_request_) return;
  // These requests are also all that replicas receive while writers are held, so they keep the
  // links alive.
  next_request_ = now + kRequestPeriod;
  out.emplace_back(RequestAcks{});
}

void Failover::hand_over(const Address& target, Instant now, Actions& out) {
  request_.target = target;
  say(fmt::format("Replica {} has caught up. Handing the primary role over to it.", target_name()),
      out);
  follow(target, now, out);
}

void Failover::follow(const Address& target, Instant now, Actions& out) {
  pause(now, out);
  state_ = State::in_progress;
  deadline_ = now + kReachMax;
  out.emplace_back(Follow{target});
}

void Failover::abort(Bytes why, Instant now, Actions& out) {
  say(fmt::format("The handover to {} is cancelled: {}", target_name(), why), out);
  if (state_ == State::in_progress) out.emplace_back(TakeBack{});
  end(now, out);
}

void Failover::end(Instant now, Actions& out) {
  if (is_paused_)
    say(fmt::format("The handover has ended. Writes were paused for {} ms.",
                    (now - paused_since_) / 1ms),
        out);
  state_ = State::idle;
  request_ = {};
  out.emplace_back(ResumeWrites{});
}

}  // namespace banyan::replication
