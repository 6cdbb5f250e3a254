#include "programs/deploy/services.h"

#include <array>

namespace banyan::deploy {

std::string Service::stem() const {
  constexpr std::array kStems = {"banyan@", "sentinel@", "proxy@", "backup@"};
  return kStems.at(static_cast<std::size_t>(kind)) + instance;
}

std::string Service::unit() const { return kind == Kind::server ? stem() : "banyan-" + stem(); }

Service service_of(const Member& member) {
  return {member.is_sentinel ? Service::Kind::sentinel : Service::Kind::server, member.host,
          std::to_string(member.port)};
}

std::vector<Service> other_services(const Description& description) {
  std::vector<Service> services;
  for (const Machine& machine : spread_over(description.machines, description.proxies))
    services.push_back(
        {Service::Kind::proxy, machine.host, std::to_string(description.proxy_port)});
  if (description.backup)
    services.push_back({Service::Kind::backup, description.machines[0].host, description.name});
  return services;
}

// The first three servers of a cluster stay the same when shards are added or removed.
std::vector<std::string> seeds_of(const Description& description) {
  std::vector<std::string> seeds;
  for (const Member& member : place_members(description))
    if (member.is_sentinel != description.is_cluster && std::ssize(seeds) < kSentinels)
      seeds.push_back(member.address());
  return seeds;
}

}  // namespace banyan::deploy
