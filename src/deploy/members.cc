#include "deploy/members.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/check.h"
#include "operations/answers.h"

namespace banyan::deploy {
namespace {

using Loads = std::map<std::string, int>;  // the servers of each machine

// Adds machines to `chosen` until it has `count`. A machine without a zone is a zone of its own.
std::vector<Machine> choose_machines(std::vector<Machine> free, int count, Loads& loads,
                                     std::vector<Machine> chosen = {}) {
  CHECK(count <= std::ssize(free));
  std::erase_if(free, [&](const Machine& machine) {
    return std::ranges::count(chosen, machine.host, &Machine::host) > 0;
  });
  const auto cost = [&](const Machine& machine) {
    return std::pair(
        machine.zone.empty() ? 0 : std::ranges::count(chosen, machine.zone, &Machine::zone),
        loads[machine.host]);
  };
  while (std::ssize(chosen) < count) {
    const auto best = std::ranges::min_element(free, {}, cost);
    ++loads[best->host];
    chosen.push_back(*best);
    free.erase(best);
  }
  return chosen;
}

// Returns for each wanted shard the machines that it has and keeps.
std::vector<std::vector<Machine>> kept_machines(const Description& description, Loads& loads) {
  std::vector<std::vector<Machine>> kept(static_cast<std::size_t>(description.shards));
  for (std::size_t shard = 0; shard < std::min(kept.size(), description.placement.size());
       ++shard) {
    for (const std::size_t place : description.placement[shard])
      kept[shard].push_back(description.machines.at(place));
    if (std::ssize(kept[shard]) > description.copies)
      kept[shard] = choose_machines(kept[shard], description.copies, loads);
    else
      for (const Machine& machine : kept[shard]) ++loads[machine.host];
  }
  return kept;
}

}  // namespace

std::string Member::address() const { return operations::address_text(host, std::to_string(port)); }

bool is_ip_address(Bytes host) {
  return host.contains(':') || host.find_first_not_of("0123456789.") == Bytes::npos;
}

std::string renaming_refusal(Bytes before, Bytes now) {
  return fmt::format(
      "The group knows the machine {1} as {0}, and its members cannot be renamed. Write {0} again, "
      "and render and install that. To change a name, first replace the machine by another one, "
      "and then bring it back under the new name.",
      before, now);
}

Member member_at(const Description& description, const std::string& host, int port,
                 bool is_sentinel) {
  Member member{.host = host, .port = port, .is_sentinel = is_sentinel, .machine = host};
  if (description.is_cluster) member.shard = port - description.port;
  member.name = member.reach = member.address();
  return member;
}

std::vector<Machine> spread_over(const std::vector<Machine>& machines, int count) {
  Loads loads;
  return choose_machines(machines, count, loads);
}

std::vector<Member> place_members(const Description& description) {
  std::vector<Member> members;
  const auto add = [&](const std::vector<Machine>& machines, int port, bool is_sentinel) {
    for (const Machine& machine : machines)
      members.emplace_back(member_at(description, machine.host, port, is_sentinel)).zone =
          machine.zone;
  };
  Loads loads;
  for (int shard = 0; const std::vector<Machine>& kept : kept_machines(description, loads))
    add(choose_machines(description.machines, description.copies, loads, kept),
        description.port + shard++, false);
  if (!description.is_cluster)
    add(spread_over(description.machines, kSentinels), description.sentinel_port, true);
  return members;
}

}  // namespace banyan::deploy
