#include "node/replication/quorum_group.h"

#include <fmt/format.h>

#include <limits>

#include "base/check.h"
#include "base/overloaded.h"
#include "dispatch/admission.h"
#include "node/clients/all_workers.h"
#include "node/log/acknowledgements.h"
#include "node/log/certain_replies.h"
#include "node/log/log_history.h"
#include "node/storage/aof.h"
#include "protocols/quorum/lineage.h"
#include "resp/request_writer.h"

namespace banyan::node {

using quorum::number;
using quorum_mode::Voter;

namespace {

// PING returns no error for this long, because a short election is no reason to replace the
// primary.
constexpr Duration kSearchMax = 3s;
// A disk that takes longer than this to persist a promise counts as hung rather than slow.
constexpr Duration kSlownessMax = 5s;

// For data that were changed without quorum mode, returns the last rank that they had in this
// group.
quorum_mode::Rank last_rank_in(const log::Ancestry& ancestry, Bytes group) {
  quorum_mode::Rank last;
  for (const log::Position& ancestor : ancestry.ancestors()) {
    const Bytes id = ancestor.history.text();
    const quorum_mode::Epoch epoch{quorum::epoch_of(id)};
    if (number(epoch) > 0 && !quorum::is_of_other_voters(id, group))
      last = std::max(last, {epoch, ancestor.offset.bytes()});
  }
  return last;
}

}  // namespace

QuorumGroup::QuorumGroup(Node& node, QuorumOwner& owner, Replicas& replicas)
    : node_(node),
      owner_(owner),
      replicas_(replicas),
      links_(node, [this](const std::string& voter,
                          const resp::Value& answer) { on_answer(voter, answer); }),
      files_(node) {}

Result<> QuorumGroup::begin(std::uint64_t data_epoch, bool is_from_aof, bool is_restored) {
  CHECK(!is_on());  // A second core would not know the promises that are on their way to the disk.
  TRY_DO(files_.load());
  const auto& [stored, seat] = files_.stored();
  const config::Replication& settings = node_.settings().replication;
  if (settings.voters.empty() && node_.cluster_driver() == nullptr)
    return fail("repl-ack-mode quorum needs repl-voters");
  const quorum_mode::Names& known = seat.roster.has_stamp() ? seat.roster.voters : settings.voters;
  is_named_by_cluster_ = known.empty() || quorum_mode::is_node_id(known.front());
  if (is_named_by_cluster_ && !settings.voters.empty())
    return fail(
        fmt::format("The cluster determines the voters of this group. Remove repl-voters, or stop "
                    "all voters and remove {} on each of them.",
                    VoterFiles::kSeatFile));
  if (!std::ranges::all_of(settings.voters, quorum_mode::is_voter_name))
    return fail("repl-voters has an address that is too long, or not in ASCII");
  data_epoch_ = quorum_mode::Epoch{data_epoch};
  const bool is_kept =
      is_from_aof && quorum_mode::Rank{data_epoch_, node_.log().next().bytes()} >= files_.mark();
  core_ = std::make_unique<Voter>(
      stored.promise, stored.is_complete && is_kept && acks_disk(),
      quorum_mode::Electorate(seat, settings.voters,
                              random_hex(node_.env(), quorum_mode::kGroupDigits)));
  if (data().continued != quorum_mode::Rank{}) {
    node_.logger().warning(
        "This voter has run without quorum mode. The writes of that period are kept only if a "
        "voter that has them becomes the leader, and if no voter has earlier writes that these "
        "data lack.");
  } else if (stored.is_complete && !is_kept && !is_restored) {
    node_.logger().warning(
        "The data files do not match the writes that this voter has confirmed; they may come from "
        "a backup. The voter counts as complete again when it has caught up with a leader.");
  }
  if (!settings.voters.empty() && !quorum_mode::are_same(settings.voters, known))
    node_.logger().warning(
        "repl-voters differs from the voters of the group, which are {}. To change the voters, use "
        "CONFIG SET repl-voters. To keep them, run CONFIG REWRITE.",
        quorum_mode::to_text(known));
  node_.log_history().keep_active(true);
  node_.log_history().on(replication::primary_clock::RoleChanged{.is_primary = false});
  // Until it leads, this node changes nothing, whatever its role.
  without_leader_since_ = node_.main_worker().loop().now();
  node_.main_worker().alone([&] {
    node_.policy().is_replica = true;
    node_.policy().standing = standing();
    node_.policy().refresh();
  });
  if (is_restored) tell(quorum_mode::DataRestored{});
  find_self();
  if (settings.primary_host.empty() && !is_named_by_cluster_) tell(quorum_mode::LeadWanted{});
  return {};
}

bool QuorumGroup::acks_disk() const {
  const config::Persistence& file = node_.settings().persistence;
  return file.append_only && file.fsync == config::FsyncPolicy::always;
}

// ---- The core.

quorum_mode::Data QuorumGroup::data() const {
  const replication::ReplicaLink& link = owner_.link();
  const bool is_linked = link.state() == replication::ReplicaLink::State::streaming;
  const bool fetches = core_->state() == Voter::State::fetching;
  const quorum_mode::Roster& roster = core_->electorate().roster();
  const bool is_foreign = roster.is_bound && quorum::is_of_other_voters(
                                                 node_.log_history().now().id.text(), roster.group);
  return {.rank = is_foreign ? quorum_mode::Rank{}
                             : quorum_mode::Rank{data_epoch_, node_.log().next().bytes()},
          .leader = is_linked && !fetches && link.position()
                        ? quorum_mode::Epoch{quorum::epoch_of(link.position()->replid)}
                        : quorum_mode::Epoch{},
          .is_linked = is_linked,
          .is_receiving = link.state() >= replication::ReplicaLink::State::awaiting_snapshot,
          .is_foreign = is_foreign,
          .is_stored = stores_due_ == 0 && !files_.is_storing(),
          .awaits_answers = core_->state() == Voter::State::asking && links_.awaits_answers(),
          .continued = number(data_epoch_) > 0
                           ? quorum_mode::Rank{}
                           : last_rank_in(node_.log_history().ancestry(), roster.group)};
}

Voter::Circumstances QuorumGroup::circumstances() const {
  const config::Replication& settings = node_.settings().replication;
  Voter::Circumstances now{
      .ack_timeout = settings.ack_timeout,
      .slowness = std::min(kSlownessMax, std::max(files_.store_time(), links_.promise_time())),
      .stands_unasked = node_.cluster_driver() == nullptr && settings.priority != 0};
  if (const auto& primary = owner_.link().primary())
    for (const std::string& voter : core_->voters())
      if (links_.is_same(voter, replication::format_address(primary->host, primary->port)))
        now.upstream = voter;
  for (const auto& [id, feed] : replicas_.all())
    if (voter_of(feed->core()) != nullptr) ++now.linked;
  return now;
}

void QuorumGroup::tell(const quorum_mode::Event& event) {
  if (!is_on()) return;
  quorum_mode::Actions actions;
  core_->on(event, data(), node_.main_worker().loop().now(), actions);
  add(std::move(actions));
}

void QuorumGroup::tick() {
  if (!is_on()) return;
  const Instant now = node_.main_worker().loop().now();
  if (!core_->is_voter() && now - asked_for_self_at_ >= 1s) find_self();
  hear_silent_replicas(now);
  quorum_mode::Actions actions;
  core_->set_circumstances(circumstances());
  core_->tick(data(), now, actions);
  add(std::move(actions));
  if (!files_.is_storing() && content() != files_.stored())
    add({quorum_mode::Persist{core_->promise()}});
  show_voters();
  node_.certain_replies().give_up_after(node_.settings().replication.ack_timeout);
  publish();
}

void QuorumGroup::add(quorum_mode::Actions actions) {
  for (quorum_mode::Action& action : actions) {
    if (std::holds_alternative<quorum_mode::Persist>(action)) ++stores_due_;
    actions_.push_back(std::move(action));
  }
  carry_out();
}

// Carries out the actions in order. Those after a Persist wait for the disk.
void QuorumGroup::carry_out() {
  if (std::exchange(is_busy_, true)) return;
  while (!actions_.empty() && !files_.is_storing()) {
    const quorum_mode::Action action = std::move(actions_.front());
    actions_.pop_front();
    carry_out(action);
  }
  is_busy_ = false;
  // Only the disk can delay the reply to a request.
  DCHECK(files_.is_storing() || clients_.empty());
  publish();
}

void QuorumGroup::carry_out(const quorum_mode::Action& action) {
  using Kind = VoterQuestion::Kind;
  std::visit(
      overloaded{
          [&](const LogLine& a) { node_.logger().write(a); },
          [&](const quorum_mode::Persist&) { store(); },
          [&](const quorum_mode::LeaveLeader&) { leave_leader(); },
          [&](const quorum_mode::Reply& a) { reply(a); },
          [&](const quorum_mode::AskPromise& a) { send(a.voters, {Kind::promise, a.wanted}); },
          [&](const quorum_mode::AskState& a) { send(a.voters, {}); },
          [&](const quorum_mode::Announce& a) {
            send(a.voters, {Kind::leads, a.leader, node_.log().next().bytes()});
          },
          [&](const quorum_mode::Fetch& a) { follow(a.voter); },
          [&](const quorum_mode::Lead& a) { begin_leading(a.epoch); },
          [&](const quorum_mode::Follow& a) { follow_leader(a.leader); },
      },
      action);
}

VoterFiles::Content QuorumGroup::content() const {
  const quorum_mode::Seat& seat = core_->electorate().seat();
  return {{core_->promise(), core_->is_sure() && acks_disk() && node_.aof().is_complete()},
          seat.roster.has_stamp() ? seat : quorum_mode::Seat{}};
}

// Stores the current state, which covers every earlier promise.
void QuorumGroup::store() {
  --stores_due_;
  if (VoterFiles::Content now = content(); now != files_.stored())
    files_.store(std::move(now), [this] {
      owner_.on_group_changed();
      carry_out();
    });
}

// ---- Requests and replies.

void QuorumGroup::send(const quorum_mode::Names& voters, VoterQuestion question) {
  if (question.kind == VoterQuestion::Kind::state) question.claim.candidate = core_->self();
  question.roster = core_->electorate().roster();
  for (const std::string& voter : voters) links_.ask(voter, question);
}

void QuorumGroup::ask(const DeferredReply& client, quorum_mode::Event question, bool is_short) {
  if (links_.is_silent())
    return answer(client,
                  [](resp::ReplyWriter& reply) { reply.error(dispatch::disk_is_silent()); });
  const std::uint64_t token = ++last_token_;
  clients_.emplace(token, Asker{client, is_short});
  std::visit(overloaded{
                 [&](quorum_mode::PromiseAsked& e) { e.token = token; },
                 [&](quorum_mode::LeaderHeard& e) { e.token = token; },
                 [&](quorum_mode::StateAsked& e) { e.token = token; },
                 [](auto&) {},
             },
             question);
  tell(question);
}

void QuorumGroup::reply(const quorum_mode::Reply& action) {
  const auto found = clients_.find(action.token);
  CHECK(found != clients_.end());
  // Only the core's current promise is stored, so a reply must carry that promise or an older one.
  CHECK(action.answer.promised == core_->promise() ||
        action.answer.promised.epoch < core_->promise().epoch);
  quorum_mode::Answer now = action.answer;
  const quorum_mode::Data ours = data();
  now.rank = ours.rank;  // more data may have arrived since the request
  if (ours.is_foreign) now.is_sure = false;
  now.has_slots = has_slots_ && has_slots_();
  if (found->second.is_short) now.roster.reset();
  answer(found->second.client, [now, action, id = node_.run_id()](resp::ReplyWriter& reply) {
    if (action.tells_restore) return reply.error(Error(Errc::custom, std::string(kVoterRestores)));
    write_voter_answer(reply, id, now);
  });
  clients_.erase(found);
}

void QuorumGroup::on_answer(const std::string& voter, const resp::Value& value) {
  if (value.is_error()) return on_refusal(voter, value.text);
  refusing_.erase(voter);
  std::optional<quorum_mode::Answer> answer = parse_voter_answer(value);
  // Another node may have the address that the cluster knows for that id.
  if (!answer || (is_named_by_cluster_ && answer->name != voter)) return links_.doubt(voter);
  if (value.items[0].text == node_.run_id()) {
    if (core_->self().empty() || (!core_->is_voter() && core_->electorate().has(voter)))
      tell(quorum_mode::FoundSelf{voter});
    return;
  }
  if (!answer->roster || !core_->electorate().is_other_group(*answer->roster)) {
    other_group_voters_.erase(voter);
  } else if (answer->roster->is_bound) {
    links_.doubt(voter);
    if (other_group_voters_.insert(voter).second)
      node_.logger().warning(
          "{} is a voter of the group {}, but this node belongs to the group {}, so they exchange "
          "neither votes nor data. Check repl-voters.",
          voter, answer->roster->group, core_->electorate().roster().group);
  }
  tell(quorum_mode::Answered{voter, *std::move(answer)});
}

void QuorumGroup::on_refusal(const std::string& voter, Bytes error) {
  if (error == kVoterRestores) tell(quorum_mode::RestoreHeard{voter});
  if (error.starts_with("LOADING")) return;
  links_.doubt(voter);
  const bool is_foreign = error.starts_with("ERR unknown command");
  if (refusing_.insert(voter).second)
    node_.logger().warning(
        "{} is in repl-voters, but does not vote: {}. The other voters must form the majority.",
        voter, is_foreign ? "it is not a Banyan server" : replication::printable(error));
  if (is_foreign) tell(quorum_mode::CannotVote{voter});
}

// Finds this node's name by asking all voters. The one that replies with our run id is this node.
void QuorumGroup::find_self() {
  asked_for_self_at_ = node_.main_worker().loop().now();
  if (!is_named_by_cluster_) send(core_->electorate().known(), {});
}

// ---- The data.

// Being in the list is not enough. A server that is not in quorum mode makes no promises, so no
// candidate would fetch the writes that only that server has confirmed.
const std::string* QuorumGroup::voter_of(const replication::ReplicaFeed& replica) const {
  if (!is_on() || !replica.profile().capa_quorum) return nullptr;
  if (is_named_by_cluster_) {
    const auto found = std::ranges::find(core_->voters(), replica.profile().voter);
    return found == core_->voters().end() ? nullptr : &*found;
  }
  const std::string name = replica.name();
  for (const std::string& voter : core_->voters())
    if (links_.is_same(voter, name)) return &voter;
  return nullptr;
}

void QuorumGroup::on_confirmed(const replication::ReplicaFeed& replica) {
  if (!is_on() || !leads()) return;
  DCHECK(replica.acked() <= node_.log().next().bytes());
  if (const std::string* voter = voter_of(replica))
    tell(quorum_mode::Confirmed{*voter, replica.acked()});
}

// An acknowledgement that repeats the previous offset still shows that the voter is alive.
void QuorumGroup::hear_silent_replicas(Instant now) {
  constexpr Duration kAlive = 1500ms;
  for (const auto& [id, feed] : replicas_.all()) {
    const replication::ReplicaFeed& core = feed->core();
    if (core.state() == replication::ReplicaFeed::State::online && !core.is_in_doubt() &&
        core.lag(now) <= kAlive)
      on_confirmed(core);
  }
}

void QuorumGroup::on_marker(std::uint64_t epoch) {
  if (quorum_mode::Epoch{epoch} > quorum_mode::kLastEpoch) return;
  data_epoch_ = std::max(data_epoch_, quorum_mode::Epoch{epoch});
}

void QuorumGroup::on_snapshot(std::uint64_t epoch) {
  data_epoch_ = quorum_mode::Epoch{epoch};
  files_.forget_progress();
}

void QuorumGroup::on_data() {
  if (!is_on()) return;
  if (!core_->is_sure() || core_->state() == Voter::State::fetching)
    return tell(quorum_mode::DataChanged{});
  note_progress();
}

// A voter that is not sure keeps its old mark, so that it still knows after another restart which
// data it lacks.
void QuorumGroup::note_progress() {
  if (!acks_disk() || !core_->is_sure() || !node_.aof().is_complete()) return;
  files_.note_progress({data_epoch_, node_.log().next().bytes()}, node_.aof().safe().bytes());
}

void QuorumGroup::write_marker() {
  node_.certain_replies().begin();
  data_epoch_ = led_epoch_;
  const std::string text = fmt::format("epoch:{}", number(data_epoch_));
  marker_end_ = node_.log()
                    .append({.time = node_.env().unix_ms()}, resp::encode_command({"PING", text}))
                    .bytes();
}

bool QuorumGroup::has_majority() const {
  return core_->has_majority(data(), node_.settings().replication.ack_timeout,
                             node_.main_worker().loop().now());
}

std::uint64_t QuorumGroup::epoch_min() const {
  if (!is_on()) return 0;
  if (is_detached_) return number(quorum_mode::kLastEpoch);
  // A node that has not joined a shard yet has the data of the group that it left, so their epoch
  // does not count.
  if (is_named_by_cluster_ && !core_->electorate().roster().has_stamp() && fetches_to() == 0)
    return number(core_->promise().epoch);
  return number(core_->epoch_min(data()));
}

// ---- The role.

void QuorumGroup::lead() {
  if (owner_.link().primary()) without_leader_since_.reset();  // the search begins now
  tell(quorum_mode::LeadOrdered{});
}

void QuorumGroup::want_to_lead() {
  if (core_->state() == Voter::State::following) tell(quorum_mode::LeadWanted{});
}

void QuorumGroup::on_follow() {
  if (std::exchange(is_detached_, false)) owner_.on_group_changed();
  if (!acts_itself_) tell(quorum_mode::FollowOrdered{});
}

void QuorumGroup::begin_leading(quorum_mode::Epoch epoch) {
  CHECK(epoch <= core_->promise().epoch);
  DCHECK(is_busy_ && !files_.is_storing() && !acts_itself_);
  if (!leads() || epoch != core_->promise().epoch) return;  // it gave up during the disk write
  led_epoch_ = epoch;
  is_detached_ = false;
  acts_itself_ = true;
  owner_.lead_epoch(number(epoch), core_->electorate().roster().group);
  acts_itself_ = false;
  tell(quorum_mode::MarkerWritten{marker_end_});
}

// Replies that workers produced while this node was the leader must no longer be sent.
void QuorumGroup::leave_leader() {
  const bool led = !node_.policy().is_replica;
  node_.main_worker().alone([&] {
    node_.certain_replies().end();
    node_.policy().is_replica = true;
    node_.policy().standing = standing();
    node_.policy().refresh();
    if (led) end_waiting(node_);
  });
  owner_.leave_primary();
  if (!led) return;
  node_.acknowledgements().release_all();
  replicas_.close_all("this node is no longer the leader");
  node_.log_history().on(replication::primary_clock::RoleChanged{.is_primary = false});
}

// In a cluster, the cluster determines which node to follow. That node may have refused the link
// before it became the leader, so try again at once.
void QuorumGroup::follow_leader(const std::string& leader) {
  if (node_.cluster_driver() == nullptr) return follow(leader);
  if (const auto primary = owner_.link().primary()) owner_.follow_voter(*primary);
}

void QuorumGroup::follow(const std::string& voter) {
  const std::optional<replication::Address> address = links_.address_of(voter);
  if (!address) return;  // the core asks again
  acts_itself_ = true;
  owner_.follow_voter(*address);
  acts_itself_ = false;
}

dispatch::Standing QuorumGroup::standing() const {
  using dispatch::Standing;
  const bool searches = core_->state() == Voter::State::asking ||
                        core_->state() == Voter::State::fetching ||
                        (!leads() && !owner_.link().primary());
  if (!searches) return Standing::leads;
  const Duration search_max = kSearchMax + 2 * core_->circumstances().slowness;
  const bool is_long = without_leader_since_ &&
                       node_.main_worker().loop().now() - *without_leader_since_ > search_max;
  return is_long || core_->has_stepped_down() ? Standing::behind : Standing::asks;
}

void QuorumGroup::publish() {
  const Instant now = node_.main_worker().loop().now();
  if (leads())  // a sole voter is a majority by itself
    node_.certain_replies().set_certain(log::Offset(
        core_->voters().size() == 1 ? std::numeric_limits<std::int64_t>::max() : core_->certain()));
  note_progress();
  const quorum_mode::Data ours = data();
  if (leads() || ours.is_linked ||
      (core_->state() == Voter::State::fetching && ours.is_receiving)) {
    without_leader_since_.reset();
  } else if (!without_leader_since_) {
    without_leader_since_ = now;
  }
  const bool has = has_majority();
  if (std::exchange(had_majority_, has) != has) replicas_.set_lacks_majority(leads() && !has);
  node_.policy().lacks_confirmation =
      leads() && !has &&
      (core_->certain() < ours.rank.offset || node_.settings().replication.linearizable_reads);
  const dispatch::Standing next = standing();
  if (next == node_.policy().standing) return;
  node_.main_worker().alone([&] {
    node_.policy().standing = next;
    node_.policy().refresh();
  });
}

}  // namespace banyan::node
