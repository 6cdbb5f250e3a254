#include "sim/worlds/cluster/cluster_checker.h"

#include <fmt/format.h>

namespace banyan::sim {

using namespace cluster;

namespace {
constexpr Duration kEndKnown = 1s;  // after a restart, all nodes know that it is back
}

void ClusterChecker::hear(ClusterHost& host, const Action& action) {
  if (const auto* log = std::get_if<LogLine>(&action)) {
    if (log->text.starts_with("With the election won")) on_win(host);
    if (log->text.starts_with("This replica has all the writes")) in_step_.insert(host.host());
    constexpr Bytes kFailure = "A majority of the primaries agrees that node ";
    if (log->text.starts_with(kFailure)) {
      const NodeId node =
          NodeId::parse(Bytes(log->text).substr(kFailure.size(), NodeId::kBytes)).value();
      log->text.ends_with("has ended.") ? on_end(host, node) : on_failure(host, node);
    }
  }
  const auto* sent = std::get_if<Send>(&action);
  if (!sent) return;
  const Message& message = *sent->message;
  on_message(host, message);
  if (message.header.type == MessageType::vote)
    on_vote(host, message, host.state().links.at(sent->link.number));
}

void ClusterChecker::on_message(ClusterHost& host, const Message& message) {
  const Header& header = message.header;
  const Configuration& disk = host.disk();
  if (header.current_epoch > disk.current_epoch)
    fail(fmt::format("{} tells epoch {}, its disk has {}", host.host(),
                     number(header.current_epoch), number(disk.current_epoch)));
  if (header.primary.is_none() && header.config_epoch > disk.myself().config_epoch)
    fail(fmt::format("{} claims epoch {}, its disk has {}", host.host(),
                     number(header.config_epoch), number(disk.myself().config_epoch)));
  const auto* update = std::get_if<Ownership>(&message.body);
  if (update && update->id == host.id() && update->config_epoch > disk.myself().config_epoch)
    fail(fmt::format("{} spreads epoch {}, its disk has {}", host.host(),
                     number(update->config_epoch), number(disk.myself().config_epoch)));
  Epoch& told = told_[host.id()];
  if (message.header.type == MessageType::vote) return;  // it names the epoch of the vote
  if (header.type == MessageType::vote_request) return;  // likewise
  if (header.current_epoch < told) fail(fmt::format("{} goes back to older epochs", host.host()));
  told = header.current_epoch;
  if (const auto* gossip = std::get_if<Gossip>(&message.body))
    for (const GossipEntry& entry : gossip->entries)
      if ((entry.flags & (kSilent | kFailed)) != 0)
        silent_at_[{host.id(), entry.id}] = scheduler_.now();
}

void ClusterChecker::on_vote(ClusterHost& host, const Message& message, const NodeId& candidate) {
  const Epoch epoch = message.header.current_epoch;
  const auto [known, is_new] = votes_.emplace(std::pair(host.id(), epoch), candidate);
  if (known->second != candidate)
    fail(fmt::format("{} votes twice in epoch {}", host.host(), number(epoch)));
  if (host.disk().vote_epoch < epoch)
    fail(
        fmt::format("{} tells a vote of epoch {} that is not on disk", host.host(), number(epoch)));
}

void ClusterChecker::on_failure(const ClusterHost& host, const NodeId& failed) {
  const State& state = host.state();
  const Duration fresh = 2 * state.settings.node_timeout + 20s;  // a cut holds reports back
  std::size_t count = 0;
  for (const auto& [id, node] : state.nodes) {
    const auto silent = silent_at_.find({id, failed});
    const bool is_silent = silent != silent_at_.end() && scheduler_.now() - silent->second < fresh;
    if (node.is_voter() && (is_silent || id == host.id())) ++count;
  }
  if (count < quorum::majority(state.voters()))
    fail(fmt::format("{} says that a node has failed which only {} of {} hear nothing of",
                     host.host(), count, state.voters()));
}

void ClusterChecker::on_end(const ClusterHost& host, const NodeId& ended) {
  const auto found = std::ranges::find(hosts_, ended, [](const auto& each) { return each->id(); });
  if ((*found)->is_running() && scheduler_.now() - (*found)->started_at() > kEndKnown)
    fail(fmt::format("{} says that the process of {} has ended, which runs", host.host(),
                     (*found)->host()));
}

void ClusterChecker::on_win(const ClusterHost& host) {
  ++wins_;
  const cluster::Node& me = host.state().self();
  const Epoch epoch = me.config_epoch;
  const auto [known, is_new] = winners_.emplace(epoch, host.id());
  if (known->second != host.id()) fail(fmt::format("two nodes win epoch {}", number(epoch)));
  const auto votes = std::ranges::count_if(votes_, [&](const auto& vote) {
    return vote.first.second == epoch && vote.second == host.id();
  });
  if (static_cast<std::size_t>(votes) < quorum::majority(host.state().voters()))
    fail(fmt::format("{} wins epoch {} with {} votes", host.host(), number(epoch), votes));
  const auto old =
      std::ranges::find(hosts_, me.predecessors.front(), [](const auto& h) { return h->id(); });
  const bool is_handover = in_step_.erase(host.host()) > 0;  // not because the primary has failed
  if (is_handover && old != hosts_.end() && (*old)->data().is_paused &&
      (*old)->data().offset > host.data().offset)
    fail(fmt::format("a handover to {} loses writes", host.host()));
  const NodeId predecessor = me.predecessors.front();
  if (!is_forced_ && !host.data().is_whole && !has_heritage(host, predecessor))
    fail(fmt::format("{} is elected without a whole copy of the data", host.host()));
  if (!host.data().is_whole) late_heirs_.insert(host.host());
  heirs_[predecessor] = host.id();
  is_handover ? void(givers_.insert(predecessor)) : void(givers_.erase(predecessor));
}

bool ClusterChecker::has_heritage(const ClusterHost& host, const NodeId& old) const {
  NodeId at = host.data().copy_of;
  if (at == host.id() && !givers_.contains(at)) return false;
  for (std::size_t steps = 0; at != old; ++steps) {
    const auto heir = heirs_.find(at);
    if (heir == heirs_.end() || steps > heirs_.size()) return false;
    at = heir->second;
  }
  return true;
}

void ClusterChecker::look() {
  look_at_owners();
  look_at_writes();
  for (const auto& host : hosts_)
    if (host->is_running()) look_at_members(*host);
}

void ClusterChecker::look_at_owners() {
  if (is_forced_) return;
  std::map<Slot, HostId> owners;
  for (const auto& host : hosts_) {
    if (!host->is_running() || host->data().is_paused) continue;
    const auto ranges = host->state().self().slots.ranges();
    if (ranges.empty() || !host->core().serves(ranges[0].first, scheduler_.now())) continue;
    for (const auto range : ranges) {
      const Slot slot = range.first;
      if (moved_by_key_.contains(slot)) continue;
      const auto [known, is_new] = owners.emplace(slot, host->host());
      if (!is_new)
        fail(fmt::format("slot {} is served by {} and {}", slot, known->second, host->host()));
      std::uint64_t& term = terms_[slot];
      if (host->data().term < term && !are_slots_moved_)
        fail(fmt::format("slot {} goes back to the older data of {}", slot, host->host()));
      term = std::max(term, host->data().term);
    }
  }
}

void ClusterChecker::on_copied(Slot slot, const ClusterHost& from, const ClusterHost& to) {
  watched_.emplace(slot, Written{});
  for (const auto& host : hosts_)
    if (host->host() == to.host() ||
        (host->data().source == to.host() && host->data().is_whole && host->is_running()))
      host->data().writes[slot] =
          from.data().writes.contains(slot) ? from.data().writes.at(slot) : 0;
}

// Every primary that serves a slot writes to it. A new primary may lack only writes that its
// predecessor had not sent yet.
void ClusterChecker::look_at_writes() {
  if (is_forced_) watched_.clear();
  for (auto& [slot, written] : watched_) {
    for (const auto& host : hosts_) {
      if (!host->is_running() || host->data().is_paused ||
          !host->core().serves(slot, scheduler_.now()))
        continue;
      std::uint64_t& held = host->data().writes[slot];
      const bool may_lack = host->data().is_new_leader && written.by != host->host();
      const bool is_late = may_lack && late_heirs_.contains(host->host());
      if (!is_late && held < (may_lack ? written.first_here : written.last))
        fail(fmt::format("{} serves slot {} without the writes that {} took", host->host(), slot,
                         written.by));
      if (written.by != host->host() && !may_lack) written.first_here = held;
      held = ++written.last;
      written.by = host->host();
    }
  }
  for (const auto& host : hosts_)
    if (host->is_running() && host->core().serves()) {
      host->data().is_new_leader = false;
      late_heirs_.erase(host->host());
    }
}

void ClusterChecker::look_at_members(const ClusterHost& host) {
  const State& state = host.state();
  for (const auto& [id, node] : state.nodes) {
    if (node.has(kSilent | kFailed)) silent_at_[{host.id(), id}] = scheduler_.now();
    if (node.has(kHandshake)) continue;
    const bool is_member =
        std::ranges::any_of(hosts_, [&](const auto& each) { return each->id() == id; });
    if (!is_member) fail(fmt::format("{} knows a node that is no member", host.host()));
    if (node.config_epoch > state.current_epoch)
      fail(fmt::format("{} knows epoch {} and is in {}", host.host(), number(node.config_epoch),
                       number(state.current_epoch)));
  }
  const cluster::Node* at = &state.self();
  for (std::size_t steps = 0; at && !at->primary.is_none(); at = state.find(at->primary))
    if (++steps > state.nodes.size()) return fail(fmt::format("{} sees a circle", host.host()));
}

void ClusterChecker::settle() {
  is_forced_ = are_slots_moved_ = false;
  watched_.clear();
  moved_by_key_.clear();
  terms_.clear();
}

}  // namespace banyan::sim
