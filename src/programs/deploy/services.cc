#include "programs/deploy/services.h"

#include <fmt/format.h>

#include <array>

namespace banyan::deploy {

std::string Service::stem() const {
  constexpr std::array kStems = {"banyan@", "sentinel@", "proxy@", "backup@"};
  return kStems.at(static_cast<std::size_t>(kind)) + instance;
}

std::string Service::unit() const { return kind == Kind::server ? stem() : "banyan-" + stem(); }

std::string Layout::settings() const {
  return local_folder.empty() ? "/etc/banyan" : local_folder + "/etc";
}

std::string Layout::password_file(const Description& description) const {
  return fmt::format("{}/{}.password", settings(), description.name);
}

Paths Layout::paths_of(const Description& description, const Member& member) const {
  const Service service = service_of(member);
  const bool is_local = !local_folder.empty();
  return {.directory = (is_local ? local_folder + "/data/" : "/var/lib/banyan/") + service.instance,
          .log_file = is_local ? "" : fmt::format("/var/log/banyan/{}.log", service.stem()),
          .acl_file = fmt::format("{}/{}.acl", settings(), service.stem()),
          .password_file = password_file(description)};
}

Options Layout::options_of(const Description& description, const Service& service) const {
  const bool is_proxy = service.kind == Service::Kind::proxy;
  const std::string url =
      url_of(description, seeds_of(description), password_file(description), is_proxy);
  return is_proxy ? proxy_options(description, service.host, url)
                  : backup_options(description, url);
}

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
