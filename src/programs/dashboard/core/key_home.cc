#include "programs/dashboard/core/key_home.h"

#include <fmt/format.h>

#include <algorithm>

#include "operations/slot_ranges.h"

namespace banyan::dashboard {

Result<Home> Homes::of_key(Bytes key, Bytes group) const {
  if (map != nullptr && is_own_key(key)) return fail("This key belongs to the dashboard.");
  if (survey.slots() != 0) return of_place(topology::slot_of(key, survey.slots()));
  for (const auto& [number, each] : survey.groups())
    if (survey.groups().size() == 1 || each.name == group) return of_place(number);
  return fail("'group' must name one of the groups");
}

Result<Home> Homes::of_place(std::size_t place) const {
  const auto& groups = survey.groups();
  const auto holds_place = [&](const auto& entry) {
    return survey.slots() == 0 ? entry.first == place
                               : has_slot(entry.second.slots, static_cast<int>(place));
  };
  const auto group = std::ranges::find_if(groups, holds_place);
  if (group == groups.end())
    return fail(survey.slots() == 0 ? "the group is no longer part of the deployment"
                                    : fmt::format("slot {} has no owner", place));
  if (group->second.primary.empty()) return fail(group->second.name + " has no primary");
  Home home{.server = {.address = group->second.primary, .database = database}};
  if (const auto node = survey.nodes().find(home.server.address); node != survey.nodes().end())
    home.is_banyan = node->second.facts.version.starts_with("Banyan");
  if (map == nullptr) return home;
  if (place >= map->closed.size() || map->closed[place]) return fail(std::string(kSlotMoves));
  home.map_version = map->version;
  return home;
}

client::Words guarded_script(const Home& home, Bytes script, client::Words keys,
                             const client::Words& arguments) {
  constexpr Bytes kGuard = R"(if redis.call('HGET', KEYS[#KEYS], 'version') ~= ARGV[#ARGV] then
  return redis.error_reply('MOVED by another map')
end
)";
  if (home.map_version) keys.emplace_back(topology::SlotMap::kKey);
  client::Words words = {"EVAL", fmt::format("{}{}", home.map_version ? kGuard : "", script),
                         std::to_string(keys.size())};
  words.insert(words.end(), keys.begin(), keys.end());
  words.insert(words.end(), arguments.begin(), arguments.end());
  if (home.map_version) words.push_back(std::to_string(*home.map_version));
  return words;
}

Result<> check_reply(const resp::Value& reply) {
  if (!reply.is_error()) return {};
  for (const Bytes code : {"MOVED ", "ASK ", "TRYAGAIN "})
    if (reply.text.starts_with(code)) return fail(std::string(kSlotMoves));
  if (reply.text.starts_with("WRONGTYPE ")) return fail(std::string(kKeyChanged));
  return fail(reply.text);
}

}  // namespace banyan::dashboard
