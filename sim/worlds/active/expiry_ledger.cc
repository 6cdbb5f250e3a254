#include "sim/worlds/active/expiry_ledger.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/number.h"
#include "node/active/active_site.h"

namespace banyan::sim {

// A counter has one bit for each item, so an increment that counts twice shows as a lost item.
std::pair<active::TestWords, unsigned> ExpiryLedger::add_item() {
  const unsigned item = next_item_++;
  const std::string name = fmt::format("item{}", item), bit = std::to_string(1ULL << item);
  const active::TestWords commands[kKinds] = {
      {"SADD", key_, name},       {"HSET", key_, name, "1"},      {"ZADD", key_, "1", name},
      {"RPUSH", key_, name},      {"XADD", key_, "*", "f", name}, {"INCRBY", key_, bit},
      {"HINCRBY", key_, "f", bit}};
  return {commands[static_cast<std::size_t>(kind_)], item};
}

active::TestWords ExpiryLedger::renew(Duration lifetime, Bytes condition) const {
  active::TestWords words{kind_ == Kind::field ? "HPEXPIRE" : "PEXPIRE", key_,
                          std::to_string(lifetime / 1ms)};
  if (!condition.empty()) words.emplace_back(condition);
  if (kind_ == Kind::field) words.insert(words.end(), {"FIELDS", "1", "f"});
  return words;
}

std::set<unsigned> ExpiryLedger::items_in(server::Server& server) const {
  return items_in(active::whole_commands(key_, server.active_site().data().find(0, key_)));
}

std::set<unsigned> ExpiryLedger::items_in(Bytes commands) const {
  std::set<unsigned> items;
  active::Writes writes(commands, 0, 0);
  while (const active::Write* const write = writes.next()) {
    if (write->words.size() < 2 || write->words[1] != key_) continue;
    for (const Bytes word : write->words)
      if (word.starts_with("item"))
        items.insert(static_cast<unsigned>(parse_unsigned(word.substr(4)).value_or(0)));
    const bool is_set = write->name == active::short_name("set");
    if (kind_ < Kind::counter || (!is_set && write->name != active::short_name("hset"))) continue;
    const std::uint64_t bits = parse_unsigned(write->words[is_set ? 2 : 3]).value_or(0);
    for (unsigned item = 0; item < 64; ++item)
      if ((bits >> item & 1) != 0) items.insert(item);
  }
  return items;
}

Result<> ExpiryLedger::check(server::Server& server, Bytes dropped) const {
  const std::set<unsigned> items = items_in(server);
  const auto failure = [&](Bytes what, unsigned item) {
    return fail(fmt::format("{}, of kind {}: the item {} {}; the key has {}", key_,
                            static_cast<int>(kind_), item, what, items));
  };
  for (const unsigned item : forbidden_)
    if (items.contains(item)) return failure("has come back, although nobody renewed it", item);
  if (is_given_up_) return {};
  const std::set<unsigned> saved = items_in(dropped);
  for (const unsigned item : required_)
    if (!items.contains(item) && !saved.contains(item)) return failure("is lost", item);
  return {};
}

}  // namespace banyan::sim
