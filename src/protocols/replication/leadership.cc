#include "protocols/replication/leadership.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "protocols/quorum/lag_floor.h"

namespace banyan::replication {

using State = Leadership::State;

namespace {
constexpr Duration kForgetAfter = 60s;  // a Sentinel that is gone
static_assert(kForgetAfter > quorum::kLeaseMax, "a Sentinel counts while its lease lasts");
constexpr std::size_t kSentinelsMax = 1000;  // limits what clients can make us remember
constexpr int kClockError = 50;              // a fiftieth: how much faster another clock may go
}  // namespace

const char* to_string(State state) {
  switch (state) {
    case State::off:
      return "off";
    case State::asking:
      return "asking";
    case State::behind:
      return "behind";
    case State::leading:
      return "leading";
  }
  return "unknown";
}

void Leadership::set_length(Duration length, Instant now) {
  if (length == length_) return;
  const bool was_on = length_ > Duration{};
  length_ = length;
  // Sentinels that heard us before are bound for the old length.
  heard_.clear();
  since_ = now;
  if (length == Duration{} || !is_primary_) {
    state_ = State::off;
  } else if (!was_on) {
    state_ = State::leading;  // as it did until now
    until_ = now + length + kHandoverMore;
  }
}

void Leadership::lead(Cause cause, Instant now) {
  is_primary_ = true;
  heard_.clear();
  since_ = now;
  until_ = cause == Cause::handover ? now + length_ + kHandoverMore : now;
  state_ = is_on() ? State::leading : State::off;
  if (cause == Cause::rejoin || (cause == Cause::restart && is_on())) state_ = State::asking;
}

void Leadership::follow() {
  is_primary_ = false;
  state_ = State::off;
}

void Leadership::hear(const std::string& sentinel, std::size_t voters, Instant stamp, Instant now) {
  const AfterStep<Invariants> checked(*this, now);
  if (!is_primary_) return;
  if (!heard_.contains(sentinel) && heard_.size() == kSentinelsMax) return;
  Heard& heard = heard_[sentinel];
  heard.at = now;
  heard.voters = voters;
  if (stamp >= since_ && stamp <= now) heard.stamp = std::max(heard.stamp, stamp);
  extend();
}

void Leadership::extend() {
  std::vector<Instant> stamps;
  std::size_t voters = 1;
  for (const auto& [sentinel, heard] : heard_) {
    voters = std::max(voters, heard.voters);
    stamps.push_back(heard.stamp);
  }
  const std::size_t majority = voters / 2 + 1;
  if (stamps.size() < majority) return;
  std::ranges::sort(stamps, std::greater());
  const Instant common = stamps[majority - 1];
  if (common != Instant{}) until_ = std::max(until_, common + length_ - length_ / kClockError);
}

bool Leadership::has_witnesses_besides(const std::set<std::string>& excluded) const {
  std::size_t voters = 1, witnesses = 0;
  for (const auto& [sentinel, heard] : heard_) {
    voters = std::max(voters, heard.voters);
    if (!excluded.contains(sentinel)) ++witnesses;
  }
  return witnesses >= quorum::witnesses_needed(voters);
}

void Leadership::step_down(Instant now) {
  CHECK(is_primary_);
  state_ = State::behind;
  claimed_at_ = now;
}

void Leadership::report(Instant now, std::vector<LogLine>& out) {
  const bool holds = state_ == State::leading && now < until_;
  if (const State before = std::exchange(told_, state_); before != state_) {
    if (before == State::asking && state_ == State::off && is_primary_)
      out.push_back(
          {Level::notice,
           "This server has finished its check, remains the primary and serves clients."});
    if (state_ == State::asking)
      out.push_back({Level::notice,
                     "This server may belong to a group, so it checks which node is the primary "
                     "before it serves clients."});
    if (state_ == State::behind)
      out.push_back({Level::warning,
                     "A replica holds newer data than this restarted primary, so this server "
                     "refuses clients until another node becomes the primary. To keep this "
                     "server's data instead, send it REPLICAOF NO ONE."});
  }
  if (std::exchange(told_lease_, holds) == holds) return;
  if (holds) out.push_back({Level::notice, "This primary holds a lease and accepts writes."});
  if (!holds && state_ == State::leading)
    out.push_back({Level::warning,
                   "The lease of this primary has expired, because no majority of its Sentinels "
                   "responds. Writes are refused. Check the Sentinels and the network."});
}

void Leadership::tick(Instant now, std::vector<LogLine>& out) {
  const AfterStep<Invariants> checked(*this, now);
  // A silent Sentinel may know of more voters than the others. That counts until they are a
  // majority even of those: then they know of a later change.
  const Duration memory = is_on() && now < until_ ? length_ : kForgetAfter;
  std::erase_if(heard_, [&](const auto& entry) { return now - entry.second.at > memory; });
  if (state_ == State::behind && now - claimed_at_ >= kClaimLasts) {
    lead(Cause::rejoin, now);  // the Sentinels were not bound meanwhile
    out.push_back(
        {Level::warning,
         "No replica with newer data has taken over, so this primary serves clients again."});
  }
  if (now < awaits_until_) return report(now, out);
  const bool has_waited = now - since_ >= kAskMin;
  if (state_ == State::asking && is_on() && has_waited && now < until_) state_ = State::leading;
  if (state_ == State::asking && !is_on() && (has_waited || until_ > since_)) state_ = State::off;
  report(now, out);
}

}  // namespace banyan::replication
