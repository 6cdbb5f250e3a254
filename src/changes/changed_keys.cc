#include "changes/changed_keys.h"

#include "base/number.h"
#include "client/command_facts.h"

namespace banyan::changes {
namespace {

using Keys = std::vector<KeyIn<Bytes>>;

bool is_target_first(Bytes name) {
  return name.ends_with("store") || name.ends_with("merge") || name == "bitop";
}

// COPY from to [DB number] [REPLACE]
Keys copied_key(const Command& command) {
  const std::span<const Bytes> words = command.words;
  std::int64_t database = command.database;
  for (std::size_t i = 3; i + 1 < words.size(); ++i)
    if (equals_ignoring_case(words[i], "db")) database = parse_int(words[i + 1]).value_or(0);
  return {{database, words[2]}};
}

}  // namespace

std::vector<KeyIn<Bytes>> changed_keys(const Command& command) {
  const client::CommandFacts* facts = client::find_command(command.words);
  if (facts == nullptr || !client::has_right_arity(*facts, command.words.size())) return {};
  const Bytes name = facts->name;
  if (name == "copy") return copied_key(command);
  std::vector<std::size_t> places;
  client::find_keys(*facts, command.words, places);
  if (is_target_first(name) && places.size() > 1) places.resize(1);
  if (name == "sort" || name.starts_with("georadius")) places.erase(places.begin());  // it is read
  Keys keys;
  for (const std::size_t at : places) keys.push_back({command.database, command.words[at]});
  if (name == "move") keys.push_back({parse_int(command.words[2]).value_or(0), command.words[1]});
  return keys;
}

}  // namespace banyan::changes
