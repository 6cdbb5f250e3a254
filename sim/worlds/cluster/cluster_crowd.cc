#include "sim/worlds/cluster/cluster_crowd.h"

#include <fmt/format.h>

#include <vector>

#include "base/check.h"
#include "base/overloaded.h"
#include "protocols/cluster/cluster.h"
#include "protocols/cluster/packed.h"
#include "sim/worlds/cluster/cluster_redis_gossip.h"

namespace banyan::sim {
namespace {

using namespace cluster;

constexpr std::size_t kDeaths = 10;
constexpr std::size_t kWeighed = 16;  // one message of so many is written, to learn its size
constexpr std::size_t kPhases = Cluster::kTick / 1ms;
constexpr int kOpenerShift = 32;  // number of an inbound link: its opener, and the number there

struct Member {
  std::unique_ptr<Cluster> core{};
  bool is_alive = true;
  std::size_t source = 0;             // of its data; itself: it leads
  std::vector<std::size_t> peers{0};  // by the number of the link that it opened
};
struct Delivery {
  std::size_t to;
  Event event;
};

cluster::NodeId id_of(std::size_t member) {  // they differ at the start, as random ones do
  return cluster::NodeId::parse(fmt::format("{:0<40}", member + 10'000)).value();
}
cluster::Address address_of(std::size_t member) {
  const int port = static_cast<int>(member) + 1;
  return {.host = "10.0.0.1", .port = port, .bus_port = port};
}
std::size_t member_at(const cluster::Address& address) {
  return static_cast<std::size_t>(address.bus_port - 1);
}

class Crowd {
 public:
  Crowd(std::size_t nodes, Duration node_timeout, bool watches)
      : timeout_(node_timeout), members_(nodes) {
    Configuration all = introduce();
    for (std::size_t i = 0; i < nodes; ++i) {
      all.nodes[i].flags ^= kMyself;
      members_[i].core = std::make_unique<Cluster>(
          all, Settings{.node_timeout = timeout_, .watches = watches}, i + 1, time());
      all.nodes[i].flags ^= kMyself;
      members_[i].source = i < primaries() ? i : i - primaries();
    }
  }

  Result<CrowdReport> run() {
    CrowdReport report{.nodes = members_.size(), .node_timeout = timeout_};
    const Duration round = timeout_ / 3;  // each has pinged all others once
    run_for(round + 5 * Cluster::kTick);  // at the end all have just been heard: the worst moment
    bytes_ = messages_ = 0;
    run_for(round);
    const double seconds = std::chrono::duration<double>(round).count();
    const double node_seconds = seconds * static_cast<double>(members_.size());
    report.bytes_per_s = static_cast<double>(bytes_) / node_seconds;
    report.messages_per_s = static_cast<double>(messages_) / node_seconds;
    for (std::size_t i = 0; i < kDeaths; ++i) members_[i].is_alive = false;
    death_ = now_;
    while (report.agreed == 0ms || report.replaced == 0ms) {
      if (now_ - death_ > 10 * timeout_) return fail("ten dead primaries were not replaced");
      run_for(50ms);
      if (report.agreed == 0ms && is_agreed()) report.agreed = now_ - death_;
      if (report.replaced == 0ms && is_replaced()) report.replaced = now_ - death_;
    }
    return report;
  }

 private:
  std::size_t primaries() const { return members_.size() / 2; }
  Time time() const { return {now_, now_.time_since_epoch() / 1ms}; }

  Configuration introduce() const {
    Configuration all{.current_epoch = Epoch{primaries()}};
    for (std::size_t i = 0; i < members_.size(); ++i) {
      const std::size_t shard = i % primaries();
      KnownNode& node = all.nodes.emplace_back(
          KnownNode{.id = id_of(i), .address = address_of(i), .shard = id_of(shard)});
      if (i != shard) {
        node.flags = kReplica;
        node.primary = id_of(shard);
        continue;
      }
      node.flags = kPrimary;
      node.config_epoch = Epoch{i + 1};
      node.slots.add({static_cast<Slot>(i * kClusterSlots / primaries()),
                      static_cast<Slot>((i + 1) * kClusterSlots / primaries() - 1)});
    }
    return all;
  }

  void run_for(Duration length) {
    for (const Instant end = now_ + length; now_ < end;) {
      now_ += 1ms;
      const auto due = std::exchange(under_way_, {});
      for (const Delivery& delivery : due) tell(delivery.to, delivery.event);
      const auto phase = static_cast<std::size_t>(now_.time_since_epoch() / 1ms) % kPhases;
      for (std::size_t i = phase; i < members_.size(); i += kPhases) tick(i);
    }
  }

  void tick(std::size_t i) {
    const Member& member = members_[i];
    if (!member.is_alive) return;
    const bool is_fed = members_[member.source].is_alive;
    tell(i, DataSeen{.offset = 1,
                     .primary = member.source == i ? cluster::NodeId() : id_of(member.source),
                     .is_whole = true,
                     .silence = is_fed ? 0ms : now_ - death_});
    for (std::size_t dead = 0; dead < kDeaths && !members_[dead].is_alive; ++dead)
      tell(i, Unacknowledged{{member.core->state().find(id_of(dead))->link}, now_ - death_});
    Actions actions;
    member.core->tick(time(), actions);
    carry_out(i, actions);
  }

  void tell(std::size_t to, const Event& event) {
    if (!members_[to].is_alive) return;
    Actions actions;
    members_[to].core->on(event, time(), actions);
    carry_out(to, actions);
  }

  void carry_out(std::size_t self, const Actions& actions) {
    for (const Action& action : actions)
      std::visit(overloaded{[&](const Connect& a) { connect(self, a); },
                            [&](const cluster::Send& a) { send(self, a); },
                            [&](const Persist& a) {
                              under_way_.push_back({self, Stored{a.number, true}});
                            },
                            [&](const Follow& a) { members_[self].source = member_at(a.address); },
                            [&](const Lead&) { members_[self].source = self; }, [](const auto&) {}},
                 action);
  }

  void connect(std::size_t self, const Connect& action) {
    std::vector<std::size_t>& peers = members_[self].peers;
    CHECK(action.link.number == peers.size());
    peers.push_back(member_at(action.to));
    if (members_[peers.back()].is_alive) under_way_.push_back({self, Connected{action.link}});
  }

  void send(std::size_t self, const cluster::Send& action) {
    ++messages_;
    if (messages_ % kWeighed == 0) bytes_ += kWeighed * pack(encode(*action.message)).size();
    const std::uint64_t number = action.link.number;
    const bool is_answer = action.link.is_inbound;
    const std::size_t to = is_answer ? number >> kOpenerShift : members_[self].peers[number];
    const std::uint64_t seen = is_answer ? number & ((std::uint64_t{1} << kOpenerShift) - 1)
                                         : std::uint64_t{self} << kOpenerShift | number;
    under_way_.push_back({to, Received{.link = {.number = seen, .is_inbound = !is_answer},
                                       .peer_host = "10.0.0.1",
                                       .local_host = "10.0.0.1",
                                       .message = action.message}});
  }

  bool is_agreed() const {
    for (const Member& member : members_)
      for (std::size_t i = 0; member.is_alive && i < kDeaths; ++i)
        if (!member.core->state().find(id_of(i))->has(kFailed)) return false;
    return true;
  }
  bool is_replaced() const {
    for (std::size_t i = 0; i < kDeaths; ++i) {
      const auto slot = static_cast<Slot>(i * kClusterSlots / primaries());
      if (!members_[i + primaries()].core->serves(slot, now_)) return false;
    }
    return true;
  }

  const Duration timeout_;
  std::vector<Member> members_;
  std::vector<Delivery> under_way_;
  Instant now_{1000s}, death_{};
  std::size_t messages_ = 0, bytes_ = 0;
};

}  // namespace

Result<CrowdReport> run_crowd(std::size_t nodes, Duration node_timeout, bool watches) {
  if (nodes < 4 * kDeaths || nodes % 2 != 0)
    return fail(fmt::format("a crowd has {} nodes or more, half of them replicas", 4 * kDeaths));
  return Crowd(nodes, node_timeout, watches).run();
}

std::string describe(const CrowdReport& report) {
  const auto seconds = [](Duration length) {
    return std::chrono::duration<double>(length).count();
  };
  return fmt::format(
      "{} nodes, node timeout {} s. Ten primaries die at once: all agree after {:.1f} s, their "
      "slots "
      "are served after {:.1f} s. While all is calm each node sends {:.0f} messages a second, "
      "{:.1f} KB; by Redis's rules {:.1f} KB.",
      report.nodes, seconds(report.node_timeout), seconds(report.agreed), seconds(report.replaced),
      report.messages_per_s, report.bytes_per_s / 1000,
      redis_gossip_rate(report.nodes, report.node_timeout) / 1000);
}

}  // namespace banyan::sim
