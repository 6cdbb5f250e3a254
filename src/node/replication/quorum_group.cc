#include "node/replication/quorum_group.h"

#include <fmt/format.h>

#include <limits>

#include "base/check.h"
#include "base/overloaded.h"
#include "base/text_file.h"
#include "node/clients/all_workers.h"
#include "node/log/acknowledgements.h"
#include "node/log/certain_replies.h"
#include "node/log/log_history.h"
#include "node/storage/aof.h"
#include "protocols/quorum_mode/voter_file.h"
#include "resp/request_writer.h"

namespace banyan::node {

using quorum::number;
using quorum_mode::Voter;

namespace {

constexpr char kFile[] = "voter.conf";
constexpr Duration kRetryPause = 1s;
// So long PING gets no error: a short search for a leader needs no other primary.
constexpr Duration kSearchMax = 3s;

std::vector<std::string> split(Bytes text) {
  std::vector<std::string> words;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(' '), text.size());
    words.emplace_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return words;
}

}  // namespace

QuorumGroup::QuorumGroup(Node& node, QuorumOwner& owner, Replicas& replicas)
    : node_(node),
      owner_(owner),
      replicas_(replicas),
      links_(node, [this](const std::string& voter, const resp::Value& answer) {
        on_answer(voter, answer);
      }) {}

Result<> QuorumGroup::begin(std::uint64_t data_epoch, bool has_data) {
  CHECK(!is_on());  // A second core would not know the promises that are on their way to the disk.
  Files& files = node_.env().files();
  quorum_mode::VoterFile stored;
  if (files.exists(kFile)) {
    TRY_IN(const std::string text, read_text_file(files, kFile), kFile);
    TRY_IN(stored, quorum_mode::parse_voter_file(text), kFile);
  }
  const config::Replication& settings = node_.settings().replication;
  if (settings.voters.empty()) return fail("repl-ack-mode quorum needs repl-voters");
  data_epoch_ = quorum_mode::Epoch{data_epoch};
  core_ = std::make_unique<Voter>(stored.promise, stored.is_complete && has_data && acks_disk());
  core_->set_voters({}, settings.voters);
  node_.log_history().keep_active(true);
  node_.log_history().on(replication::primary_clock::RoleChanged{.is_primary = false});
  // Until it leads, this node changes nothing, whatever its role.
  without_leader_since_ = node_.main_worker().loop().now();
  node_.main_worker().alone([&] {
    node_.policy().is_replica = true;
    node_.policy().standing = standing();
    node_.policy().refresh();
  });
  find_self();
  if (settings.primary_host.empty()) tell(quorum_mode::LeadWanted{});
  return {};
}

Result<> QuorumGroup::change_voters(const std::vector<std::string>& voters) {
  if (!is_on()) return {};
  if (std::string why = core_->objection_to(voters, node_.main_worker().loop().now()); !why.empty())
    return fail(std::move(why));
  const bool is_voter = std::ranges::find(voters, core_->self()) != voters.end();
  core_->set_voters(is_voter ? core_->self() : "", voters);
  node_.logger().notice("The voters are {}", fmt::join(voters, " "));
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
  return {.rank = {data_epoch_, node_.log().next().bytes()},
          .leader = is_linked && !fetches && link.position()
                        ? quorum_mode::Epoch{replication::epoch_of(link.position()->replid)}
                        : quorum_mode::Epoch{},
          .is_linked = is_linked,
          .is_receiving = link.state() >= replication::ReplicaLink::State::awaiting_snapshot};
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
  if (core_->self().empty() && now - asked_for_self_at_ >= 1s) find_self();
  hear_silent_replicas(now);
  quorum_mode::Actions actions;
  core_->tick(data(), now, actions);
  add(std::move(actions));
  const bool is_complete = core_->is_sure() && acks_disk() && node_.aof().is_complete();
  if (is_complete != is_complete_ && !is_storing_) add({quorum_mode::Persist{core_->promise()}});
  node_.certain_replies().give_up_after(node_.settings().replication.ack_timeout);
  publish();
}

void QuorumGroup::add(quorum_mode::Actions actions) {
  std::ranges::move(actions, std::back_inserter(actions_));
  carry_out();
}

// In their order; what follows Persist waits for the disk.
void QuorumGroup::carry_out() {
  if (std::exchange(is_busy_, true)) return;
  while (!actions_.empty() && !is_storing_) {
    const quorum_mode::Action action = std::move(actions_.front());
    actions_.pop_front();
    carry_out(action);
  }
  is_busy_ = false;
  DCHECK(is_storing_ || clients_.empty());  // Only the disk can delay the answer to a question.
  publish();
}

void QuorumGroup::carry_out(const quorum_mode::Action& action) {
  std::visit(overloaded{
                 [&](const LogLine& a) { node_.logger().write(a); },
                 [&](const quorum_mode::Persist&) { store(); },
                 [&](const quorum_mode::LeaveLeader&) { leave_leader(); },
                 [&](const quorum_mode::Reply& a) { reply(a); },
                 [&](const quorum_mode::AskPromise& a) {
                   for (const std::string& voter : a.voters)
                     links_.ask(voter, {"QUORUM", "PROMISE", std::to_string(number(a.wanted.epoch)),
                                        a.wanted.candidate});
                 },
                 [&](const quorum_mode::AskState& a) {
                   for (const std::string& voter : a.voters) links_.ask(voter, {"QUORUM", "STATE"});
                 },
                 [&](const quorum_mode::Announce& a) {
                   for (const std::string& voter : a.voters)
                     links_.ask(voter,
                                {"QUORUM", "LEADS", std::to_string(number(a.leader.epoch)),
                                 a.leader.candidate, std::to_string(node_.log().next().bytes())});
                 },
                 [&](const quorum_mode::Fetch& a) { follow(a.voter); },
                 [&](const quorum_mode::Lead& a) { begin_leading(a.epoch); },
                 [&](const quorum_mode::Follow& a) { follow_leader(a.leader); },
             },
             action);
}

// Stores what is true now, which includes every earlier promise.
void QuorumGroup::store() {
  struct Work {
    std::string text;
    Result<> result;
  };
  is_storing_ = true;
  const bool is_complete = core_->is_sure() && acks_disk() && node_.aof().is_complete();
  const auto work = std::make_shared<Work>(
      Work{to_text(quorum_mode::VoterFile{core_->promise(), is_complete}), {}});
  node_.env().main_loop().offload(
      [work, &files = node_.env().files()] {
        work->result = write_whole_file(files, kFile, work->text);
      },
      [this, work, is_complete] {
        const Worker::Inside inside(node_.main_worker());
        CHECK(is_storing_);  // Nothing behind a Persist has been carried out meanwhile.
        if (work->result) {
          is_complete_ = is_complete;
          is_storing_ = false;
          return carry_out();
        }
        node_.logger().warning("Cannot store the promise of this voter, and so not give it: {}",
                               work->result.error().describe());
        node_.env().main_loop().call_after(kRetryPause, [this] {
          const Worker::Inside later(node_.main_worker());
          store();
        });
      });
}

// ---- Questions and answers.

void QuorumGroup::ask(const DeferredReply& client, quorum_mode::Event question) {
  const std::uint64_t token = ++last_token_;
  clients_.emplace(token, client);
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
  now.rank = data().rank;  // since the question came, it may have taken more
  answer(found->second, [now, id = node_.run_id()](resp::ReplyWriter& reply) {
    reply.array(8);
    reply.bulk(id);
    reply.integer(static_cast<std::int64_t>(number(now.promised.epoch)));
    reply.bulk(now.promised.candidate);
    reply.integer(static_cast<std::int64_t>(number(now.rank.epoch)));
    reply.integer(now.rank.offset);
    reply.integer(now.is_sure ? 1 : 0);
    reply.integer(now.has_leader ? 1 : 0);
    reply.bulk(fmt::format("{}", fmt::join(now.voters, " ")));
  });
  clients_.erase(found);
}

void QuorumGroup::on_answer(const std::string& voter, const resp::Value& answer) {
  if (answer.is_error()) return on_refusal(voter, answer.text);
  refusing_.erase(voter);
  const auto& items = answer.items;
  const auto is_epoch = [&](std::size_t i) {
    return items[i].integer >= 0 && items[i].integer <= std::int64_t(quorum::kEpochMax);
  };
  if (items.size() != 8 || !is_epoch(1) || !is_epoch(3) || items[4].integer < 0) return;
  if (items[0].text == node_.run_id()) {
    if (core_->self().empty()) core_->set_voters(voter, core_->voters());
    return;
  }
  tell(quorum_mode::Answered{voter,
                             {.promised = {quorum_mode::Epoch(items[1].integer), items[2].text},
                              .rank = {quorum_mode::Epoch(items[3].integer), items[4].integer},
                              .is_sure = items[5].integer == 1,
                              .has_leader = items[6].integer == 1,
                              .voters = split(items[7].text)}});
}

void QuorumGroup::on_refusal(const std::string& voter, Bytes error) {
  if (error.starts_with("LOADING")) return;
  const bool is_foreign = error.starts_with("ERR unknown command");
  if (refusing_.insert(voter).second)
    node_.logger().warning(
        "{} is in repl-voters, but does not vote: {}. The others must make up the majority.", voter,
        is_foreign ? "it is no Banyan server" : replication::printable(error));
  if (is_foreign) tell(quorum_mode::CannotVote{voter});
}

// One of the voters is this node: the one that answers with our own run id.
void QuorumGroup::find_self() {
  asked_for_self_at_ = node_.main_worker().loop().now();
  for (const std::string& voter : core_->voters()) links_.ask(voter, {"QUORUM", "STATE"});
}

// ---- The data.

// To be named is not enough: a server that is not in quorum mode promises nothing, and no
// candidate would fetch what only it has confirmed.
const std::string* QuorumGroup::voter_of(const replication::ReplicaFeed& replica) const {
  if (!is_on() || !replica.profile().capa_quorum) return nullptr;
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

// Acknowledgements that repeat the last one are no news, but signs of life.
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
  data_epoch_ = std::max(data_epoch_, quorum_mode::Epoch{epoch});
}

void QuorumGroup::on_snapshot(std::uint64_t epoch) { data_epoch_ = quorum_mode::Epoch{epoch}; }

void QuorumGroup::write_marker() {
  node_.certain_replies().begin();
  data_epoch_ = core_->promise().epoch;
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
  return number(core_->epoch_min(data()));
}

// ---- The role.

void QuorumGroup::want_to_lead() {
  if (core_->state() == Voter::State::following) tell(quorum_mode::LeadWanted{});
}

void QuorumGroup::on_follow() {
  if (!acts_itself_) tell(quorum_mode::FollowOrdered{});
}

void QuorumGroup::begin_leading(quorum_mode::Epoch epoch) {
  CHECK(epoch <= core_->promise().epoch);
  DCHECK(is_busy_ && !is_storing_ && !acts_itself_);
  acts_itself_ = true;
  owner_.lead_epoch(number(epoch));
  acts_itself_ = false;
  tell(quorum_mode::MarkerWritten{marker_end_});
}

// What workers have read or written while this node led must not be sent any more.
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
  replicas_.close_all("this node does not lead any more");
  node_.log_history().on(replication::primary_clock::RoleChanged{.is_primary = false});
}

// The cluster says which node to follow. That one may have refused the link while it did not lead
// yet, so try again at once.
void QuorumGroup::follow_leader(const std::string& leader) {
  if (node_.cluster_driver() == nullptr) return follow(leader);
  if (const auto primary = owner_.link().primary()) owner_.follow_voter(*primary);
}

void QuorumGroup::follow(const std::string& voter) {
  const std::size_t colon = voter.rfind(':');
  acts_itself_ = true;
  owner_.follow_voter(
      {voter.substr(0, colon), static_cast<int>(*parse_int(voter.substr(colon + 1)))});
  acts_itself_ = false;
}

dispatch::Standing QuorumGroup::standing() const {
  using dispatch::Standing;
  const bool searches = core_->state() == Voter::State::asking ||
                        core_->state() == Voter::State::fetching ||
                        (!leads() && !owner_.link().primary());
  if (!searches) return Standing::leads;
  const bool is_long = without_leader_since_ &&
                       node_.main_worker().loop().now() - *without_leader_since_ > kSearchMax;
  return is_long ? Standing::behind : Standing::asks;
}

void QuorumGroup::publish() {
  const Instant now = node_.main_worker().loop().now();
  if (leads())  // the only voter is a majority by itself
    node_.certain_replies().set_certain(log::Offset(
        core_->voters().size() == 1 ? std::numeric_limits<std::int64_t>::max() : core_->certain()));
  if (leads() || data().is_linked) {
    without_leader_since_.reset();
  } else if (!without_leader_since_) {
    without_leader_since_ = now;
  }
  const bool has = has_majority();
  if (std::exchange(had_majority_, has) != has) replicas_.set_lacks_majority(leads() && !has);
  const dispatch::Standing next = standing();
  if (next == node_.policy().standing) return;
  node_.main_worker().alone([&] {
    node_.policy().standing = next;
    node_.policy().refresh();
  });
}

std::string QuorumGroup::info() const {
  if (!is_on()) return "";
  const Instant now = node_.main_worker().loop().now();
  std::string out =
      fmt::format("quorum_state:{}\r\nquorum_epoch:{}\r\nquorum_self:{}\r\nquorum_complete:{}\r\n",
                  to_string(core_->state()), number(core_->promise().epoch), core_->self(),
                  (acks_disk() ? is_complete_ : core_->is_sure()) ? 1 : 0);
  if (leads())
    out += fmt::format("quorum_majority:{}\r\nquorum_certain_offset:{}\r\n",
                       core_->certain() > 0 && has_majority() ? 1 : 0, core_->certain());
  int index = 0;
  for (const auto& [voter, peer] : core_->peers()) {
    const Instant heard_at = std::max(peer.answered_at, peer.confirmed_at);
    out += fmt::format("quorum_voter{}:name={},complete={},offset={},silent_ms={}\r\n", index++,
                       voter, peer.answer && peer.answer->is_sure ? 1 : 0,
                       std::max(peer.confirmed, peer.answer ? peer.answer->rank.offset : 0),
                       (now - heard_at) / 1ms);
  }
  return out;
}

}  // namespace banyan::node
