#include "changes/changed_keys.h"

#include <algorithm>

#include "base/number.h"
#include "client/facts/command_facts.h"

namespace banyan::changes {
namespace {

using Words = std::span<const Bytes>;

bool is_among(Bytes name, std::initializer_list<Bytes> names) {
  return std::ranges::find(names, name) != names.end();
}

bool has_option(Words options, std::initializer_list<Bytes> names) {
  return std::ranges::any_of(options, [&](Bytes word) {
    return std::ranges::any_of(names, [&](Bytes name) { return equals_ignoring_case(word, name); });
  });
}

// COPY from to [DB number] [REPLACE]
KeyView copied_key(const Command& command) {
  const Words words = command.words;
  std::int64_t database = command.database;
  for (std::size_t i = 3; i + 1 < words.size(); ++i)
    if (equals_ignoring_case(words[i], "db")) database = parse_int(words[i + 1]).value_or(0);
  return {database, words[2]};
}

// Returns true if the new values of the keys do not depend on their previous values.
bool replaces_keys(Bytes name, Words words) {
  if (name == "set" || name == "msetex") return !has_option(words.subspan(3), {"keepttl"});
  return is_among(name, {"del", "unlink", "mset", "setex", "psetex", "setnx", "msetnx", "restore",
                         "restore-asking"});
}

// ... FIELDS count field ...
Words named_fields(Words words) {
  for (std::size_t i = 2; i + 2 < words.size(); ++i)
    if (equals_ignoring_case(words[i], "fields")) return words.subspan(i + 2);
  return {};
}

}  // namespace

void KeyUse::analyse(const Command& command) {
  name = {};
  changed.clear();
  inputs.clear();
  extended.reset();
  fields = {};
  reads_by_pattern = sets_expiry = sets_field_expiry = false;
  const client::CommandFacts* facts = client::find_command(command.words);
  if (facts == nullptr || !client::has_right_arity(*facts, command.words.size())) return;
  name = facts->name;
  if (name == "spublish") return;  // its channel maps to a slot, but is not a key
  places_.clear();
  client::find_keys(*facts, command.words, places_);
  if (places_.empty()) return;
  for (const std::size_t at : places_) changed.push_back({command.database, command.words[at]});
  if (!replaces_keys(name, command.words)) find_inputs(command);
  find_expiries(command.words);
  if (name != "sort") return;
  places_.clear();
  client::find_patterns(*facts, command.words, places_);
  reads_by_pattern = !places_.empty();
}

// On entry, `changed` holds all keys of the command.
void KeyUse::find_inputs(const Command& command) {
  inputs = changed;
  if (name == "move") {
    changed.push_back({parse_int(command.words[2]).value_or(0), command.words[1]});
  } else if (name == "sort" || name.starts_with("georadius")) {
    changed.erase(changed.begin());
    inputs.resize(1);
  } else if (changed.size() == 1) {
    return;
  } else if (name == "copy") {
    changed = {copied_key(command)};
    inputs.resize(1);
  } else if (name.ends_with("store") || name == "bitop") {
    changed.resize(1);
    inputs.erase(inputs.begin());
  } else if (name.ends_with("merge")) {
    changed.resize(1);
  } else if (is_among(name, {"rename", "renamenx"})) {
    inputs.resize(1);
  } else if (is_among(name, {"lmove", "lmovem", "rpoplpush", "smove"})) {
    extended = inputs.back();
    inputs.resize(1);
  }
}

void KeyUse::find_expiries(Words words) {
  if (name == "set") {
    sets_expiry = has_option(words.subspan(3), {"pxat", "exat", "px", "ex"});
  } else if (name.starts_with("restore")) {
    sets_expiry = words[2] != "0";
  } else if (name.starts_with('h')) {
    sets_field_expiry = name.contains("expire") || is_among(name, {"hsetex", "hgetex"});
    if (name.starts_with("hincrby")) {
      fields = words.subspan(2, 1);
    } else if (name.contains("expire") || is_among(name, {"hpersist", "hgetex"})) {
      fields = named_fields(words);
    }
  } else {
    sets_expiry = name.contains("expire") || name.ends_with("etex") || name == "increx";
  }
}

std::vector<KeyView> changed_keys(const Command& command) {
  KeyUse use;
  use.analyse(command);
  return std::move(use.changed);
}

}  // namespace banyan::changes
