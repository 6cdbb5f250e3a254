#include "dashboard/key_walks.h"

#include <algorithm>

#include "dashboard/slot_ranges.h"

namespace banyan::dashboard {
namespace {

std::string choose_node(const Survey& survey, const Group& group) {
  const auto replica = std::ranges::find_if(group.nodes, [&](const std::string& address) {
    const Node& node = survey.nodes().at(address);
    return node.is_up() && node.facts.is_replica && node.facts.is_linked && !node.facts.is_loading;
  });
  return replica == group.nodes.end() ? group.primary : *replica;
}

// Without the copies that a move of slots has made or left, and the keys of the map.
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

std::shared_ptr<KeyWalks::Walk> KeyWalks::start(std::string pattern, Walk::OnKeys on_keys) {
  auto walk = std::make_shared<Walk>(Walk{
      .pattern = std::move(pattern), .on_keys = std::move(on_keys), .started = loop_.unix_ms()});
  for (const auto& [number, group] : survey_.groups()) {
    const std::string address = choose_node(survey_, group);
    if (const auto node = survey_.nodes().find(address); node != survey_.nodes().end())
      walk->keys += node->second.facts.keys;
    ++walk->running;
    scan(walk, address, "0");
  }
  if (walk->running > 0) ++running_;
  return walk;
}

void KeyWalks::end(Walk& walk, const std::string& error) {
  if (!error.empty()) walk.error = error;
  if (--walk.running == 0) --running_;
}

void KeyWalks::scan(const std::shared_ptr<Walk>& walk, const std::string& address,
                    const std::string& cursor) {
  if (walk->is_stopped) return end(*walk, "");
  const Instant begun = loop_.precise_now();
  const auto node = survey_.nodes().find(address);
  const bool is_busy = node != survey_.nodes().end() && node->second.facts.requests > kBusyRequests;
  const int count = is_busy ? kKeysPerCallIfBusy : kKeysPerCall;
  client::Words words = {"SCAN", cursor, "COUNT", std::to_string(count)};
  if (!walk->pattern.empty()) words.insert(words.end(), {"MATCH", walk->pattern});
  caller_.call(address, {words},
               [this, walk, address, begun, count](Result<std::vector<resp::Value>> replies) {
                 const bool is_whole = replies && (*replies)[0].items.size() == 2;
                 if (!is_whole)
                   return end(*walk, replies ? address + ": " + (*replies)[0].text
                                             : replies.error().describe());
                 std::vector<resp::Value>& parts = (*replies)[0].items;
                 walk->seen += count;
                 if (!walk->is_stopped)
                   walk->on_keys(owned_of(survey_, address, std::move(parts[1].items)));
                 if (parts[0].text == "0") return end(*walk, "");
                 loop_.call_after(
                     (loop_.precise_now() - begun) * kRest * running_,
                     [this, walk, address, next = parts[0].text] { scan(walk, address, next); });
               });
}

}  // namespace banyan::dashboard
