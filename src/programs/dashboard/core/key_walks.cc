#include "programs/dashboard/core/key_walks.h"

#include <algorithm>

#include "operations/slot_ranges.h"

namespace banyan::dashboard {
namespace {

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

std::shared_ptr<KeyWalks::Walk> KeyWalks::start(std::string pattern, Walk::OnKeys on_keys,
                                                bool weighs) {
  auto walk = std::make_shared<Walk>(Walk{.pattern = std::move(pattern),
                                          .on_keys = std::move(on_keys),
                                          .started = loop_.unix_ms(),
                                          .weighs = weighs});
  for (const auto& [number, group] : survey_.groups()) {
    const std::string address = survey_.reader_of(group);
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
  caller_.call(
      address, {words},
      [this, walk, address, begun, count](Result<std::vector<resp::Value>> replies) {
        const bool is_whole = replies && (*replies)[0].items.size() == 2;
        if (!is_whole)
          return end(*walk,
                     replies ? address + ": " + (*replies)[0].text : replies.error().describe());
        std::vector<resp::Value>& parts = (*replies)[0].items;
        walk->seen += count;
        weigh(walk, address, owned_of(survey_, address, std::move(parts[1].items)),
              [this, walk, address, begun, next = parts[0].text] {
                if (next == "0") return end(*walk, "");
                loop_.call_after((loop_.precise_now() - begun) * kRest * running_,
                                 [this, walk, address, next] { scan(walk, address, next); });
              });
      });
}

void KeyWalks::weigh(const std::shared_ptr<Walk>& walk, const std::string& address,
                     std::vector<resp::Value> names, std::function<void()> next) {
  if (!walk->weighs || names.empty()) {
    if (!walk->is_stopped) walk->on_keys(names);
    return next();
  }
  // Without READONLY, a replica of a cluster sends us to its primary.
  const bool is_cluster = survey_.kind() == Survey::Kind::cluster;
  std::vector<client::Words> questions;
  if (is_cluster) questions.push_back({"READONLY"});
  for (const resp::Value& name : names) questions.push_back({"MEMORY", "USAGE", name.text});
  if (is_cluster) questions.push_back({"READWRITE"});
  caller_.call(address, questions,
               [walk, address, is_cluster, names = std::move(names),
                next = std::move(next)](const Result<std::vector<resp::Value>>& replies) mutable {
                 if (!replies) walk->error = "memory is missing: " + replies.error().describe();
                 for (std::size_t i = 0; replies && i < names.size(); ++i) {
                   const resp::Value& size = (*replies)[is_cluster ? i + 1 : i];
                   names[i].integer = size.integer;
                   if (size.is_error())
                     walk->error = "memory is missing: " + address + ": " + size.text;
                 }
                 if (!walk->is_stopped) walk->on_keys(names);
                 next();
               });
}

}  // namespace banyan::dashboard
