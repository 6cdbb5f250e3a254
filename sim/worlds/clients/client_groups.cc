#include "sim/worlds/clients/client_groups.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/check.h"

namespace banyan::sim {

Faults draw_client_network(Rng& rng) {
  Faults faults = draw_faults(rng);
  faults.latency_mean = std::min<Duration>(faults.latency_mean, 5ms);
  faults.socket_buffer_bytes = std::max<std::size_t>(faults.socket_buffer_bytes, 1024);
  faults.write_error = faults.sync_error = 0;
  faults.down_max = 3s;
  return faults;
}

ClientGroups::ClientGroups(World& world, Rng& rng, Kind kind, bool refuses)
    : world_(world), rng_(rng), kind_(kind), truth_(world) {
  make_servers(refuses);
}

void ClientGroups::make_servers(bool refuses) {
  Truth::State state;
  const std::size_t groups = kind_ == Kind::cluster ? 3 : 1;
  const double refusal = refuses && rng_.chance(0.5) ? rng_.unit() * 0.1 : 0;
  const auto add = [&](bool is_sentinel) {
    const auto number = static_cast<std::uint32_t>(world_.nodes().size() + 2);  // after ours
    const ClientServer::Habits habits{.id = NodeId{number},
                                      .is_sentinel = is_sentinel,
                                      .lag = draw_up_to(rng_, 300ms),
                                      .refusal = is_sentinel ? 0 : refusal};
    const NodeId id = world_.add_node(fmt::format("server{}", number), [this, habits](Env& env) {
      return std::make_unique<ClientServer>(env, truth_, habits);
    });
    CHECK(id == habits.id);
    return id;
  };
  for (std::size_t i = 0; i < groups; ++i) {
    Truth::Group& group = state.groups.emplace_back();
    for (int member = 0; member < 3; ++member) group.members.push_back(add(false));
    group.primary = group.members[0];
  }
  if (kind_ == Kind::sentinels)
    for (int i = 0; i < 3; ++i) sentinels_.push_back(add(true));
  if (kind_ == Kind::cluster) {
    state.owners.resize(kClusterSlots);
    for (std::size_t slot = 0; slot < state.owners.size(); ++slot)
      state.owners[slot] = slot * groups / state.owners.size();
  }
  truth_.change(std::move(state));
}

client::Deployment ClientGroups::describe() const {
  const auto address = [](NodeId node) {
    return Address{.host = ip_of(node), .port = ClientServer::kPort, .path = {}};
  };
  client::Deployment deployment;
  deployment.is_cluster = kind_ == Kind::cluster;
  client::Origin& origin = deployment.origins.emplace_back();
  if (kind_ == Kind::sentinels) {
    origin.sentinel_group = "g";
    for (const NodeId node : sentinels_) origin.servers.push_back(address(node));
  } else {
    for (const NodeId node : truth_.now().groups[0].members)
      origin.servers.push_back(address(node));
  }
  return deployment;
}

bool ClientGroups::change_something() {
  Truth::State state = truth_.now();
  const std::size_t chosen = rng_.below(state.groups.size());
  Truth::Group& group = state.groups[chosen];
  if (kind_ == Kind::cluster && rng_.chance(0.6)) {
    const std::size_t slot = rng_.below(kSlotsInUse) * 100;
    if (state.targets.contains(slot)) {
      state.owners[slot] = state.targets[slot];
      state.targets.erase(slot);
    } else if (state.owners[slot] != chosen) {
      state.targets[slot] = chosen;
    }
  } else {
    const NodeId next = group.members[rng_.below(group.members.size())];
    if (next == group.primary || !world_.is_up(next)) return false;
    group.primary = next;
    ++group.epoch;
  }
  truth_.change(std::move(state));
  return true;
}

bool ClientGroups::replace_the_dead() {
  const Truth::State& state = truth_.now();
  for (std::size_t i = 0; i < state.groups.size(); ++i) {
    if (world_.is_up(state.groups[i].primary) || !rng_.chance(0.02)) continue;
    for (const NodeId member : state.groups[i].members) {
      if (!world_.is_up(member)) continue;
      Truth::State next = state;
      next.groups[i].primary = member;
      ++next.groups[i].epoch;
      truth_.change(std::move(next));
      return true;
    }
  }
  return false;
}

const std::string& ClientGroups::tag_of(std::size_t number) {
  std::string& tag = tags_[number];
  for (std::uint32_t i = 0; tag.empty(); ++i)
    if (topology::cluster_slot(std::to_string(i)) == number * 100)
      tag = "{" + std::to_string(i) + "}";
  return tag;
}

}  // namespace banyan::sim
