#include "sim/worlds/cluster/cluster_host.h"

#include <fmt/format.h>

#include "base/check.h"
#include "base/overloaded.h"
#include "sim/kernel/faults.h"

namespace banyan::sim {

using namespace cluster;

namespace {

constexpr std::int64_t kWritesPerMoment = 100;
constexpr Duration kSyncMax = 1s, kReconnectMax = 3s;

cluster::NodeId draw_id(Rng& rng) {
  const std::string text =
      fmt::format("{:016x}{:016x}{:08x}", rng.next(), rng.next(), rng.next() >> 32);
  return cluster::NodeId::parse(text).value();
}

}  // namespace

cluster::Address bus_address(HostId place) {
  return {.host = fmt::format("10.0.0.{}", place), .port = 6379, .bus_port = 16379};
}

ClusterHost::ClusterHost(Scheduler& scheduler, Wires& wires, Rng& rng, const All& all, Ear ear)
    : place(static_cast<HostId>(all.size() + 1)),
      scheduler_(scheduler),
      wires_(wires),
      rng_(rng),
      all_(all),
      host_(place),
      ear_(std::move(ear)),
      id_(draw_id(rng)) {
  wires.serve(host_, *this);
  disk_.nodes.push_back(
      {.id = id_, .address = address(), .shard = draw_id(rng), .flags = kPrimary | kMyself});
}

cluster::Address ClusterHost::address() const { return bus_address(place); }

std::string ClusterHost::name() const { return fmt::format("node-{}", host_); }

HostId ClusterHost::locate(const cluster::Address& address) const {
  for (const auto& host : all_)
    if (address.host == host->address().host || address.host == host->name()) return host->host_;
  return 0;
}

cluster::Time ClusterHost::time() const {
  const auto since =
      std::chrono::duration_cast<std::chrono::milliseconds>(scheduler_.now().time_since_epoch());
  return {scheduler_.now(), 1'700'000'000'000 + since.count() + wall_offset_ms};
}

void ClusterHost::start() {
  wires_.start(host_);
  started_at_ = scheduler_.now();
  core_ = std::make_unique<Cluster>(disk_, settings, rng_.next(), time());
  const cluster::NodeId& primary = state().self().primary;
  data_.is_paused = false;
  begins_term_ = false;
  data_.source = 0;
  if (!primary.is_none()) follow({primary, state().nodes.at(primary).address});
  schedule_tick();
}

void ClusterHost::stop() {
  if (!core_) return;
  wires_.stop(host_);
  core_.reset();
  links_.clear();
}

void ClusterHost::schedule_tick() {
  wires_.later(host_, core_->until_tick(), [this] {
    schedule_tick();
    if (settings.watches) report_unacknowledged();
    if (!core_) return;
    Actions actions;
    core_->tick(time(), actions);
    carry_out(actions);
  });
}

// The kernel of a frozen host acknowledges; only a cut keeps it from that.
void ClusterHost::report_unacknowledged() {
  std::vector<Unacknowledged> reports;
  for (const auto& host : all_) {
    Instant& reached_at = reached_at_[host->host_];
    if (wires_.is_whole(host_, host->host_)) reached_at = scheduler_.now();
    const cluster::Node* node = state().find(host->id_);
    if (node && node->is_connected && node->waiting_since)
      reports.push_back({{node->link}, scheduler_.now() - reached_at});
  }
  for (const Unacknowledged& report : reports) tell(report);
}

void ClusterHost::tell(const Event& event) {
  if (!core_) return;
  Actions actions;
  core_->on(event, time(), actions);
  carry_out(actions);
}

void ClusterHost::carry_out(const Actions& actions) {
  for (const Action& action : actions) {
    if (!core_) return;
    // Another line in the log must not make another world.
    if (!std::holds_alternative<LogLine>(action) && rng_.chance(habits.crash)) return stop();
    ear_(*this, action);
    std::visit(overloaded{
                   [&](const Connect& a) { connect(a); },
                   [&](const Disconnect& a) { disconnect(a.link); },
                   [&](const Send& a) { send(a); },
                   [&](const Persist& a) { persist(a); },
                   [&](const Follow& a) { follow(a); },
                   [&](const Reconnect&) { reconnect(); },
                   [&](const Lead&) {
                     data_.source = 0;
                     data_.primary = {};
                     data_.is_whole = true;  // whatever they are
                     begins_term_ = true;
                   },
                   [&](const PauseWrites&) { pause(); },
                   [&](const ResumeWrites&) { data_.is_paused = false; },
                   [](const DropSlots&) {},
                   [](const Deliver&) {},
                   [](const LogLine&) {},
               },
               action);
  }
}

void ClusterHost::connect(const Connect& action) {
  const std::uint64_t link = action.link.number;
  links_[link] = 0;
  const Caller caller{.on_connected =
                          [=, this](WireId wire) {
                            const auto found = links_.find(link);
                            if (found == links_.end()) return wires_.close(wire, host_);
                            found->second = wire;
                            tell(Connected{{link}});
                          },
                      .on_closed =
                          [=, this] {
                            const auto found = links_.find(link);
                            if (found == links_.end()) return;
                            const bool is_refused = found->second == 0;
                            links_.erase(found);
                            tell(Closed{{link}, is_refused});
                          },
                      .on_value = {}};
  if (const HostId to = locate(action.to)) wires_.connect(host_, to, caller);
}

void ClusterHost::disconnect(LinkId link) {
  const auto found = links_.find(link.number);
  if (found == links_.end()) return;
  const WireId wire = found->second;
  links_.erase(found);
  if (wire != 0) wires_.close(wire, host_);
}

// Both ends of a wire are hosts of this kind. An answer travels back on the wire that is the
// inbound link's number.
void ClusterHost::send(const Send& action) {
  WireId wire = action.link.number;
  if (!action.link.is_inbound) {
    const auto found = links_.find(action.link.number);
    if (found == links_.end()) return;
    wire = found->second;
  }
  const bool is_answer = action.link.is_inbound;
  wires_.carry(wire, host_, [this, wire, is_answer, message = action.message](Service& other) {
    auto& to = static_cast<ClusterHost&>(other);
    LinkId link{.number = wire, .is_inbound = !is_answer};
    if (is_answer)
      for (const auto& [number, its_wire] : to.links_)
        if (its_wire == wire) link.number = number;
    to.tell(Received{.link = link,
                     .peer_host = address().host,
                     .local_host = to.address().host,
                     .message = message});
  });
}

// What the disk gets is the text of the file.
void ClusterHost::persist(const Persist& action) {
  const std::string text = write_nodes(core_->configuration(time()));
  const bool is_stored = !rng_.chance(habits.disk_failure);
  wires_.later(host_, draw_exponential(rng_, habits.sync_mean), [=, this] {
    if (is_stored) {
      auto read = parse_nodes(text);
      CHECK(read);
      disk_ = std::move(*read);
    }
    tell(Stored{action.number, is_stored});
  });
}

void ClusterHost::follow(const Follow& action) {
  const HostId found = locate(action.address), source = found != 0 ? found : host_;
  if (source == data_.source && action.primary == data_.primary) return;
  const bool has_led = std::exchange(data_.source, source) == 0;
  const cluster::NodeId before = std::exchange(data_.primary, action.primary);
  if (before != action.primary) {
    if (data_.is_whole) data_.copy_of = has_led ? id() : before;
    if (data_.is_lost) data_.copy_of = {};
    data_.is_whole = false;
  }
  data_.is_paused = data_.is_lost = data_.is_behind = false;
  data_.whole_at = {};
  data_.heard_at = scheduler_.now();
}

void ClusterHost::reconnect() {
  const Instant now = scheduler_.now();
  if (data_.asks_at > now + kReconnectMax) data_.asks_at = now + draw_up_to(rng_, kReconnectMax);
}

void ClusterHost::pause() {
  // Commands that are under way write until they end.
  wires_.later(host_, draw_up_to(rng_, 100ms), [this] {
    if (data_.source != 0) return;
    data_.is_paused = true;
    tell(Paused{data_.offset});
  });
}

// Replication refuses the data of a stranger, and of a primary that has lost its own.
void ClusterHost::copy() {
  const Instant now = scheduler_.now();
  ClusterHost& from = *all_.at(static_cast<std::size_t>(data_.source - 1));
  const bool is_reachable = from.core_ && wires_.is_awake(from.host_) &&
                            wires_.is_whole(host_, from.host_) && from.id_ == state().fed_by &&
                            (from.data_.source == 0 || from.data_.primary == data_.primary);
  const bool has_less =
      from.data_.source != 0 && from.data_.term == data_.term && from.data_.offset < data_.offset;
  if (!is_reachable || has_less) return;
  if (from.data_.is_lost) {
    from.data_.is_behind |= now >= data_.asks_at;
    return;
  }
  if (data_.heard_at + 1s < now) data_.whole_at = {};
  data_.heard_at = from.data_.source == 0 ? now : from.data_.heard_at;
  if (data_.whole_at == Instant{}) data_.whole_at = now + draw_up_to(rng_, kSyncMax);
  if (now < data_.whole_at || !from.data_.is_whole) return;
  data_.is_whole = true;
  data_.term = from.data_.term;
  data_.offset = from.data_.offset;
  data_.writes = from.data_.writes;
}

void ClusterHost::live(std::uint64_t& last_term) {
  if (!core_ || !wires_.is_awake(host_)) return;
  const Instant now = scheduler_.now();
  if (data_.source == 0) {
    if (std::exchange(begins_term_, false)) {
      data_.term = ++last_term;
      data_.is_whole = true;
      data_.is_new_leader = true;
    }
    const bool is_served =
        !state().self().slots.empty() && core_->serves(state().self().slots.ranges()[0].first, now);
    if (is_served && !data_.is_paused)
      data_.offset += static_cast<std::uint64_t>(rng_.between(0, kWritesPerMoment));
  } else {
    copy();
  }
  tell(DataSeen{data_.offset, data_.primary, data_.is_whole,
                data_.source == 0 ? Duration{} : now - data_.heard_at, false, data_.is_behind});
}

}  // namespace banyan::sim
