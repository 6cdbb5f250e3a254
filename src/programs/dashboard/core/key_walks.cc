#include "programs/dashboard/core/key_walks.h"

#include <algorithm>

#include "operations/slot_ranges.h"

namespace banyan::dashboard {
namespace {

// Filters out the control keys of the SlotMap, and the copies that a slot move has made or left.
std::vector<resp::Value> owned_of(const Survey& survey, const std::string& address,
                                  std::vector<resp::Value> names) {
  const Group* const group = survey.find_group(address);
  if (survey.kind() == Survey::Kind::cluster || survey.slots() == 0 || group == nullptr)
    return names;
  std::erase_if(names, [&](const resp::Value& name) {
    const auto slot = static_cast<int>(topology::slot_of(name.text, survey.slots()));
    return is_own_key(name.text) || !has_slot(group->slots, slot);
  });
  return names;
}

}  // namespace

int KeyWalks::Walk::percent() const {
  if (running == 0 && !is_stopped) return 100;
  return keys == 0 ? 0 : static_cast<int>(std::min(seen * 100 / keys, std::int64_t{99}));
}

std::shared_ptr<KeyWalks::Walk> KeyWalks::start(Scope scope, Walk::OnKeys on_keys) {
  auto walk = std::make_shared<Walk>(
      Walk{.scope = std::move(scope), .on_keys = std::move(on_keys), .started = loop_.unix_ms()});
  const std::int64_t database = walk->scope.database;
  for (const auto& [number, group] : survey_.groups()) {
    const std::string address =
        walk->scope.needs_primaries ? group.primary : survey_.reader_of(group);
    const auto node = survey_.nodes().find(address);
    if (node == survey_.nodes().end()) {
      walk->error = group.name + " has no primary";
      continue;
    }
    const auto& keys = node->second.facts.keys_by_database;
    if (keys.contains(database)) walk->keys += keys.at(database);
    ++walk->running;
    scan({.walk = walk, .group = number, .server = {address, database}}, "0");
  }
  if (survey_.groups().empty()) walk->error = "no server has answered yet";
  if (walk->running > 0) join();
  return walk;
}

int KeyWalks::keys_per_call(const std::string& address) const {
  const auto node = survey_.nodes().find(address);
  const bool is_busy = node != survey_.nodes().end() && node->second.facts.requests > kBusyRequests;
  return is_busy ? kKeysPerCallIfBusy : kKeysPerCall;
}

Duration KeyWalks::rest_after(Instant begun) const {
  return (loop_.precise_now() - begun) * kRest * running_;
}

void KeyWalks::end(Walk& walk, const std::string& error) {
  if (!error.empty()) walk.error = error;
  if (--walk.running == 0) leave();
}

void KeyWalks::scan(const Part& part, const std::string& cursor) {
  if (part.walk->is_stopped) return end(*part.walk, "");
  const Instant begun = loop_.precise_now();
  const int count = keys_per_call(part.server.address);
  const std::string& pattern = part.walk->scope.pattern;
  client::Words words = {"SCAN", cursor, "COUNT", std::to_string(count)};
  if (!pattern.empty()) words.insert(words.end(), {"MATCH", pattern});
  caller_.call_at(
      part.server, {words}, [this, part, begun, count](Result<std::vector<resp::Value>> replies) {
        const std::string& address = part.server.address;
        const bool is_whole = replies && (*replies)[0].items.size() == 2;
        if (!is_whole)
          return end(*part.walk,
                     replies ? address + ": " + (*replies)[0].text : replies.error().describe());
        std::vector<resp::Value>& reply = (*replies)[0].items;
        part.walk->seen += count;
        weigh(part, owned_of(survey_, address, std::move(reply[1].items)),
              [this, part, begun, next = reply[0].text] {
                if (next == "0") return end(*part.walk, "");
                loop_.call_after(rest_after(begun), [this, part, next] { scan(part, next); });
              });
      });
}

void KeyWalks::weigh(const Part& part, std::vector<resp::Value> names, std::function<void()> next) {
  if (!part.walk->scope.weighs || names.empty()) {
    if (!part.walk->is_stopped) part.walk->on_keys(names, part.group);
    return next();
  }
  // Without READONLY, a replica of a cluster sends us to its primary.
  const bool is_cluster = survey_.kind() == Survey::Kind::cluster;
  std::vector<client::Words> questions;
  if (is_cluster) questions.push_back({"READONLY"});
  for (const resp::Value& name : names) questions.push_back({"MEMORY", "USAGE", name.text});
  if (is_cluster) questions.push_back({"READWRITE"});
  caller_.call_at(part.server, questions,
                  [part, is_cluster, names = std::move(names), next = std::move(next)](
                      const Result<std::vector<resp::Value>>& replies) mutable {
                    Walk& walk = *part.walk;
                    if (!replies) walk.memory_error = replies.error().describe();
                    for (std::size_t i = 0; replies && i < names.size(); ++i) {
                      const resp::Value& size = (*replies)[is_cluster ? i + 1 : i];
                      names[i].integer = size.integer;
                      if (size.is_error())
                        walk.memory_error = part.server.address + ": " + size.text;
                    }
                    if (!walk.is_stopped) walk.on_keys(names, part.group);
                    next();
                  });
}

}  // namespace banyan::dashboard
