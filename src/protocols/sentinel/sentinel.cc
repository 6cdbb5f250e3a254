#include "protocols/sentinel/sentinel.h"

#include <algorithm>

#include "base/check.h"
#include "protocols/sentinel/comeback.h"
#include "protocols/sentinel/discovery.h"
#include "protocols/sentinel/election.h"
#include "protocols/sentinel/failover.h"
#include "protocols/sentinel/identity.h"
#include "protocols/sentinel/lag_floor.h"
#include "protocols/sentinel/lease.h"
#include "protocols/sentinel/loading.h"
#include "protocols/sentinel/monitoring.h"
#include "protocols/sentinel/opinion.h"
#include "protocols/sentinel/repair.h"
#include "protocols/sentinel/upkeep.h"

namespace banyan::sentinel {
namespace {

static_assert(quorum::kDeaf < Periods().tilt_trigger, "opinions are forgotten before TILT begins");
static_assert(Periods().ping < Periods().publish && Periods().publish < Periods().info,
              "the periods grow");
static_assert(Periods().tilt > Periods().info, "every server must be seen anew before TILT ends");
static_assert(Periods().default_down_after == GroupSettings::kDownAfter, "there is one default");

}  // namespace

Sentinel::Sentinel(const Configuration& configuration, std::uint64_t seed, Instant now, Sign sign)
    : self_(configuration.run_id, seed), general_(configuration), clock_(now) {
  self_.current_epoch = self_.covered_at_start = configuration.current_epoch;
  self_.sign = sign;
  follow_general();
  Actions ignored;
  Step step{clock_.now(), self_, ignored};
  for (const GroupConfiguration& group : configuration.groups) add_group(group, step);
  reserve_epochs(quorum::EpochReserve::kAhead);
  self_.promises.make();
}

void Sentinel::follow_general() {
  self_.announced = general_.announced;
  self_.user = general_.user;
  self_.password = general_.password;
  self_.resolves_hostnames = general_.resolves_hostnames;
  self_.announces_hostnames = general_.announces_hostnames;
}

void Sentinel::add_group(const GroupConfiguration& configuration, Step& step) {
  Group& group = groups_.emplace_back(
      configuration.settings,
      Peer(self_.next_peer(), Peer::Kind::primary, configuration.primary, step.now));
  group.config_epoch = configuration.config_epoch;
  if (configuration.sentinels.empty()) group.sentinels_min = group.settings.quorum;
  group.ballot = quorum::Ballot({configuration.vote_epoch, {}});
  if (configuration.vote_epoch > configuration.config_epoch) group.voted_at = step.now;
  group.lease = {.length = configuration.lease,
                 .until = step.now + configuration.lease,
                 .against = configuration.primary,
                 .turned_until = group.voted_at ? step.now + kTurnedFor : AwakeInstant{}};
  self_.current_epoch =
      std::max({self_.current_epoch, configuration.config_epoch, configuration.vote_epoch});
  for (const Address& address : configuration.replicas) add_replica(group, address, step);
  for (const KnownSentinel& known : configuration.sentinels)
    group.sentinels.emplace_back(self_.next_peer(), Peer::Kind::sentinel, known.address, step.now)
        .run_id = known.run_id;
}

void Sentinel::on(const Event& event, Instant now, Actions& out) {
  const AfterStep<Invariants> checked(*this);
  Step step{advance_clock(now, out), self_, out};
  std::visit([&](const auto& e) { handle(e, step); }, event);
  end_step(step);
}

void Sentinel::tick(Instant now, Actions& out) {
  const AfterStep<Invariants> checked(*this);
  Step step{advance_clock(now, out), self_, out};
  for (Group& group : groups_) {
    watch(group, step);
    renew_lease(group, step);
    ask_primary_for_floor(group, step);
    decide(group, step);
  }
  answer_pending(step);
  self_.scripts.tick(self_.periods, step.now, out);
  end_step(step);
}

bool Sentinel::is_urgent() const {
  return std::ranges::any_of(groups_,
                             [&](const Group& group) { return must_hurry(group, clock_.now()); });
}

bool Sentinel::must_wait(Bytes name, Instant asked, Instant now) const {
  const auto group =
      std::ranges::find_if(groups_, [&](const Group& each) { return each.settings.name == name; });
  return group != groups_.end() && now - asked < kAnswerMax && is_switching(*group, clock_.now());
}

AwakeInstant Sentinel::advance_clock(Instant now, Actions& out) {
  self_.clock = now;
  const AwakeInstant awake = clock_.advance(now);
  const Duration gap = clock_.gap();
  if (gap >= quorum::kDeaf)
    for (Group& group : groups_) group.opinions.forget_all();
  if (gap >= self_.periods.tilt_trigger) {
    if (!tilted_at_) out.push_back(Announce{Level::warning, "+tilt", "#tilt mode entered"});
    tilted_at_ = awake;
  } else if (tilted_at_ && awake - *tilted_at_ >= self_.periods.tilt) {
    tilted_at_.reset();
    out.push_back(Announce{Level::warning, "-tilt", "#tilt mode exited"});
  }
  self_.is_tilted = tilted_at_.has_value();
  return awake;
}

void Sentinel::decide(Group& group, Step& step) {
  judge_identities(group, step);
  judge_peers(group, step);
  judge_agreement(group, step);
  report_waits(group, step);
  if (self_.is_tilted) return;
  start_failover_if_needed(group, step);
  advance_failover(group, step);
  ask_others(group, false, step);
  repair_replicas(group, step);
  dismiss_clients(group, step);
  relieve_primary(group, step);
  give_role_back(group, step);
  forget_the_gone(group, step);
}

void Sentinel::end_step(Step& step) {
  const auto number = self_.promises.take_write(step.now);
  if (!number) return;
  self_.reserve.on_write();
  step.out.push_back(Persist{*number});
}

void Sentinel::handle(const Connected& event, Step& step) {
  Group* group = find_group(event.link.peer);
  if (group) on_connected(*group, *group->find(event.link.peer), event, step);
}

void Sentinel::handle(const Closed& event, Step& step) {
  Group* group = find_group(event.link.peer);
  if (!group) return;
  on_closed(*group, *group->find(event.link.peer), event, step);
  decide(*group, step);
}

void Sentinel::handle(const Unacknowledged& event, Step& step) {
  Group* const group = find_group(event.link.peer);
  if (!group || event.link.kind != LinkKind::commands) return;
  group->find(event.link.peer)->commands.on_unacknowledged(event.length, step.now);
}

void Sentinel::handle(const Replied& event, Step& step) {
  Group* group = find_group(event.link.peer);
  if (!group) return;
  Peer& peer = *group->find(event.link.peer);
  if (event.link.kind == LinkKind::messages) {
    peer.message_at = step.now;
    peer.health.on_message(event.reply);
    const auto& items = event.reply.items;
    if (items.size() != 3 || items[0].text != "message" || items[1].text != kHelloChannel) return;
    const std::string& text = items[2].text;
    if (peer.identity == Peer::Identity::stranger) return;  // its Sentinels may use our names
    if (text == kRoleChanged) {
      if (peer.commands.is_up() && !peer.commands.is_overloaded()) ask_info(*group, peer, step);
      return;
    }
    return hear(self_.signs_hellos() ? parse_signed_hello(text, self_.sign, self_.password)
                                     : parse_hello(text),
                step);
  }
  const auto sent = peer.commands.take_request();
  if (!sent) return peer.commands.drop(step.now, step.out);
  peer.route.is_closed = false;
  peer.health.on_reply(*sent, event.reply);
  switch (sent->request) {
    case CommandLink::Request::ping:
      on_ping_reply(*group, peer, event.reply, step);
      break;
    case CommandLink::Request::info:
      if (event.reply.is_text()) on_info(*group, peer, event.reply.text, step);
      break;
    case CommandLink::Request::id:
      note_sentinel_id(*group, peer, event.reply, step);
      break;
    case CommandLink::Request::opinion:
      on_opinion(*group, peer, event.reply, step);
      break;
    case CommandLink::Request::handover:
      on_handover(*group, event.reply, step);
      break;
    case CommandLink::Request::lease:
      return on_lease(*group, peer, event.reply, step);
    case CommandLink::Request::floor:
      return on_floor(*group, peer, event.reply, step);
    case CommandLink::Request::route:
      return on_route(peer, event.reply);
    case CommandLink::Request::rights:
      return note_right(*group, peer, "+failover", event.reply, step);
    case CommandLink::Request::other:
      return;
  }
  decide(*group, step);
}

void Sentinel::handle(const HelloHeard& event, Step& step) {
  const std::optional<Hello> hello = parse_hello(event.text);
  Group* const group = hello ? find_group(hello->group) : nullptr;
  if (group && is_for_us(*group, *hello, step)) hear(hello, step);
}

void Sentinel::hear(const std::optional<Hello>& hello, Step& step) {
  if (!hello || hello->run_id == self_.run_id) return;
  Group* const group = find_group(hello->group);
  if (!group) return;
  on_hello(*group, *hello, step);
  for (Group& other : groups_)
    if (&other != group) follow_sentinel(other, *hello, step);
}

void Sentinel::handle(const Asked& event, Step& step) {
  Answer answer{.question = event.question, .is_down = false, .vote = {}};
  const auto group = std::ranges::find_if(
      groups_, [&](const Group& g) { return g.primary.address == step.ours(g, event.primary); });
  if (group == groups_.end()) return step.out.push_back(answer);
  answer.is_down = !self_.is_tilted && group->primary.is_down();
  if (event.candidate.empty()) return step.out.push_back(answer);
  consider_vote(*group, event.epoch, event.candidate, step);
  if (!self_.is_tilted) answer.vote = group->ballot.last();
  if (answer.is_down && answer.vote.leader == event.candidate)
    answer.is_down = turn_against_primary(*group, step);
  if (self_.may_tell(answer.vote, group->vote_promise, step.now)) return step.out.push_back(answer);
  pending_.push_back({group->vote_promise, answer});
}

void Sentinel::handle(const Stored& event, Step& step) {
  self_.promises.on_stored(event.number, event.is_stored, step.now);
  self_.reserve.on_stored(event.is_stored);
  answer_pending(step);
  for (Group& group : groups_) {
    watch(group, step);  // what could not be told before
    renew_lease(group, step);
    decide(group, step);
  }
}

void Sentinel::reserve_epochs(std::uint64_t ahead) {
  self_.reserve = quorum::EpochReserve(self_.covered_at_start, ahead);
  self_.reserve.extend(self_.current_epoch);
}

void Sentinel::answer_pending(Step& step) {
  std::erase_if(pending_, [&](Pending& pending) {
    const bool is_safe = self_.may_tell(pending.answer.vote, pending.promise, step.now);
    if (!is_safe && !self_.promises.is_failing()) return false;
    if (!is_safe || self_.is_tilted) pending.answer.vote = {};  // what we may forget is no vote
    if (self_.is_tilted) pending.answer.is_down = false;
    step.out.push_back(std::move(pending.answer));
    return true;
  });
}

Configuration Sentinel::configuration() const {
  Configuration result = general_;
  result.current_epoch = std::max(self_.current_epoch, self_.reserve.last());
  result.groups.clear();
  for (const Group& group : groups_) {
    GroupConfiguration& saved = result.groups.emplace_back();
    saved.settings = group.settings;
    // After a restart during a failover, the roles are taken as they are.
    saved.primary = self_.kept(group.current_primary());
    saved.config_epoch = group.config_epoch;
    saved.vote_epoch = group.ballot.last().epoch;
    saved.lease = group.lease.length;
    for (const Peer& replica : group.replicas)
      saved.replicas.push_back(self_.kept(
          replica.address == group.current_primary() ? group.primary.address : replica.address));
    if (group.lacks_sentinels()) continue;  // a list in the file counts as complete
    for (const Peer& peer : group.sentinels)
      saved.sentinels.push_back({self_.kept(peer.address), peer.run_id});
  }
  return result;
}

Group* Sentinel::find_group(const std::string& name) {
  const auto found = std::ranges::find_if(
      groups_, [&](const Group& group) { return group.settings.name == name; });
  return found == groups_.end() ? nullptr : &*found;
}

Group* Sentinel::find_group(PeerId id) {
  const auto found =
      std::ranges::find_if(groups_, [&](Group& group) { return group.find(id) != nullptr; });
  return found == groups_.end() ? nullptr : &*found;
}

}  // namespace banyan::sentinel
