#include "programs/backup/restoring/target_check.h"

#include <fmt/core.h>

#include "commands/cold_record.h"
#include "commands/keys/dump_codec.h"
#include "data/values/document_body.h"
#include "data/values/hash_value.h"
#include "programs/backup/restoring/piecewise.h"
#include "topology/slot_map.h"

namespace banyan::backup {
namespace {

// Returns a command that only those servers have which can hold the value, or nothing.
Bytes telling_command(const store::Entry& entry) {
  if (is_opaque(entry.type())) return describe(entry.type()).command;
  const bool has_expiring_fields = entry.type() == values::Type::hash &&
                                   values::HashView(entry.body()).soonest_expiry() != kNoExpiry;
  return has_expiring_fields ? "HPEXPIREAT" : "";
}

// The memory of a filter says nothing about its saved size, which includes what it has reserved.
bool is_filter(values::Type type) {
  return describe(type).capability == describe(values::Type::bloom_filter).capability;
}

// The other kind of NOPERM is about the command.
bool is_about_key(Bytes refusal) {
  return refusal.starts_with("NOPERM") && refusal.contains(" to access ");
}

}  // namespace

std::uint64_t memory_need_of(const store::Entry& entry) {
  constexpr std::uint64_t kShareOfTable = 12;
  return entry.memory_bytes() + kShareOfTable;
}

// SCAN shows the names of keys that the user may not read.
Result<> TargetCheck::look_for_slot_map() {
  std::string cursor = "0";
  do {
    if (console_.is_stopping) return fail(Errc::closed, "interrupted");
    TRY(const resp::Value page,
        servers_.ask({"SCAN", cursor, "MATCH", topology::SlotMap::kKey, "COUNT", "5000"}));
    if (page.items.size() != 2) {
      console_.say(
          "warning: the user has no permission to read the slot map (+hget %R~banyan:slots); if "
          "this server is one of several sharded groups, it gets the keys of all of them");
      return {};
    }
    if (!page.items[1].items.empty())
      return fail(
          "the target is one of several sharded groups, but the user cannot read their slot map, "
          "which needs the permissions +hget and %R~banyan:slots");
    cursor = page.items[0].text;
  } while (cursor != "0");
  return {};
}

Result<> TargetCheck::begin(const Shape& shape) {
  if (shape.hides_slot_map) TRY_DO(look_for_slot_map());
  TRY(primaries_, read_primaries(servers_));
  for (const auto& [address, state] : primaries_) {
    if (!state.unmet_site.empty())
      return fail(fmt::format(
          "{0} is an active site that has not received the data of {1}, so the restored keys would "
          "count as new writes and replace newer values there; let it copy {1}, which needs no "
          "restore, or run ACTIVE FORGET {1} on it first",
          address, state.unmet_site));
    if (state.is_replica)
      console_.say("warning: " + address + " is a replica, so it cannot keep keys of its own");
    if (!state.is_known)
      console_.say(
          "warning: " + address +
          " does not tell its state in INFO, so it is unknown whether the keys fit, whether "
          "others are evicted for them, and whether a failover brings replaced values back");
  }
  return {};
}

Result<> TargetCheck::check_type(const store::Entry& entry) {
  const Bytes command = telling_command(entry);
  if (command.empty() || options_.is_best_effort || !known_commands_.insert(command).second)
    return {};
  TRY(const resp::Value reply, servers_.ask({"COMMAND", "INFO", command}));
  if (reply.items.empty() || !reply.items[0].is_null()) return {};
  return refused(kKeySubject, entry.key(),
                 fmt::format("it has no {}, so it cannot hold such a value; --best-effort would "
                             "leave the key out",
                             command));
}

// An opaque value is one argument of RESTORE, unless it can be divided. Its elements cannot.
Result<> TargetCheck::check_whole_size(const changes::Key& key, const store::Entry& entry) {
  const bool is_document = entry.type() == values::Type::document;
  std::size_t bytes =
      is_document ? values::DocumentBody::of(entry.body()).text_size() : entry.memory_bytes();
  if (bytes <= kLiveBatchBytes) return {};
  if (!argument_limit_) argument_limit_ = read_argument_limit(servers_);
  if (bytes <= *argument_limit_) return {};
  if (!persist::is_one_command(entry, migration::kDivisionForAnyServer))
    bytes = longest_argument(entry);
  if (bytes <= *argument_limit_) return {};
  TRY_DO(try_write(key, entry.type()));
  if (!forbids_restore_ || !is_document) bytes = keys::dump_value(entry).size();
  if (bytes <= *argument_limit_) return {};
  too_large_.push_back(key);
  if (options_.is_best_effort) return {};
  return refused(kKeySubject, key.key,
                 fmt::format("the {} needs an argument of {} bytes, but only {} fit; raise "
                             "proto-max-bulk-len and client-query-buffer-limit, or leave the key "
                             "out with --best-effort",
                             is_document ? "document" : "value", bytes, *argument_limit_));
}

Result<> TargetCheck::add_key(unsigned database, const store::Entry& entry, UnixMs) {
  constexpr std::size_t kBatchKeys = 1000;
  TRY_DO(check_type(entry));
  keys_.push_back({database, std::string(entry.key())});
  facts_.push_back({entry.type(), memory_need_of(entry), commands::may_go_cold(entry)});
  if (is_opaque(entry.type()) && !is_filter(entry.type()))
    TRY_DO(check_whole_size(keys_.back(), entry));
  return keys_.size() < kBatchKeys ? Result<>() : check_batch();
}

// Permissions for keys usually go by their prefixes.
bool TargetCheck::is_in_sample(std::size_t index, const std::string& server) {
  constexpr std::size_t kPrefixesMax = 100;
  const auto& [database, key] = keys_[index];
  const Bytes prefix = Bytes(key).substr(0, key.find_first_of(":/.0123456789"));
  const bool has_new_prefix =
      tried_prefixes_.size() < kPrefixesMax && !tried_prefixes_.contains(prefix);
  if (has_new_prefix) tried_prefixes_.emplace(prefix);
  return tried_kinds_.insert({server, database, facts_[index].type}).second || has_new_prefix;
}

// A server checks rights, its role and its memory before it looks at the payload, which is empty.
Result<> TargetCheck::try_write(const changes::Key& key, values::Type type) {
  const Servers::Answer answer =
      servers_.send_one({key, one_command({"RESTORE", key.key, "0", "", "ABSTTL"}), true});
  const std::string error = answer.error();
  if (error.starts_with("BUSYKEY") || is_about_payload(error)) return {};
  if (!answer.replies || !changes::is_forbidden(answer.replies->front()) || is_about_key(error))
    return refused(kKeySubject, key.key, error);
  forbids_restore_ = true;
  const std::string other = try_piecewise(servers_, key, type, options_.replaces);
  if (other.empty() || (options_.is_best_effort && other == error)) return {};
  return refused(kKeySubject, key.key, other);
}

// If a server does not tell the size of a key, the new value counts as just as large.
void TargetCheck::add_growth(const std::vector<std::size_t>& replaced) {
  std::vector<Servers::Request> requests;
  requests.reserve(replaced.size());
  for (const std::size_t i : replaced)
    requests.push_back({keys_[i], one_command({"MEMORY", "USAGE", keys_[i].key}), true});
  const Servers::Answers answers = servers_.send(std::move(requests));
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (!answers[i].error().empty()) continue;
    const auto freed = static_cast<std::uint64_t>(answers[i].replies->front().integer);
    // Both sizes are estimates, so a small difference says nothing.
    if (const std::uint64_t bytes = facts_[replaced[i]].bytes; bytes > freed + freed / 4)
      needs_[answers[i].server.to_string()] += bytes - freed;
  }
}

Result<> TargetCheck::check_batch() {
  TRY(const std::vector<Presence> found, find_keys(servers_, keys_));
  std::vector<std::size_t> replaced;
  std::string server;
  for (std::size_t i = 0; i < keys_.size(); ++i) {
    const Presence& presence = found[i];
    if (i == 0 || presence.server != found[i - 1].server) server = presence.server.to_string();
    if (is_in_sample(i, server) || is_about_key(presence.refusal))
      TRY_DO(try_write(keys_[i], facts_[i].type));
    if (!presence.refusal.empty() && !std::exchange(forbids_exists_, true))
      console_.say("warning: the keys in the target cannot be counted: " + presence.refusal);
    if (!presence.exists) {
      constexpr std::size_t kStubBytes = 48;
      needs_[server] += facts_[i].bytes;
      fixed_needs_[server] +=
          facts_[i].may_move ? kStubBytes + keys_[i].key.size() : facts_[i].bytes;
      continue;
    }
    existing_.add(kKeySubject, keys_[i].key);
    ++existing_keys_;
    if (options_.replaces && primaries_[server].room) replaced.push_back(i);
  }
  if (!replaced.empty()) add_growth(replaced);
  keys_.clear();
  facts_.clear();
  return {};
}

Result<> TargetCheck::add_function(const std::string& name, Bytes) {
  TRY_DO(check_batch());
  changes::Questions questions;
  questions.add({"FUNCTION", "LIST", "LIBRARYNAME", name}).add({"FUNCTION", "LOAD", ""});
  TRY(const Servers::Answers answers, servers_.send_to_each_primary({{}, questions, true}));
  bool exists = false;
  for (const Servers::Answer& answer : answers) {
    if (!answer.replies) return refused(kLibrarySubject, name, answer.error());
    const resp::Value& loaded = answer.replies->back();
    if ((changes::is_forbidden(loaded) || !loaded.text.starts_with("ERR")) &&
        !options_.is_best_effort)
      return refused(kLibrarySubject, name, loaded.text);
    exists = exists || !answer.replies->front().items.empty();
  }
  if (exists) existing_.add(kLibrarySubject, name);
  return {};
}

// A server checks the rights and the name before it misses the fields.
Result<> TargetCheck::add_indexes(unsigned database, const search::Catalog& catalog) {
  SavedIndexes& saved = indexes_.emplace_back(SavedIndexes{database, catalog, {}});
  for (const auto& [name, entry] : catalog.entries()) {
    if (entry.definition == nullptr) continue;
    const Servers::Answer answer = servers_.send_one(
        {{database, ""}, one_command({"FT.CREATE", name, "ON", "HASH", "SCHEMA"}), true});
    if (!answer.replies) return refused(kIndexSubject, name, answer.error());
    if (changes::is_forbidden(answer.replies->front()) && !options_.is_best_effort)
      return refused(kIndexSubject, name, answer.error() + "; --best-effort would leave it out");
    if (!answer.error().ends_with("already exists")) continue;
    existing_.add(kIndexSubject, name);
    saved.existing.insert(name);
  }
  return {};
}

Result<> TargetCheck::finish() {
  TRY_DO(check_batch());
  TRY(primaries_, read_primaries(servers_));
  for (const auto& [address, state] : primaries_)
    if (state.evicts && options_.allows_eviction) needs_.erase(address);
  TRY_DO(check_room(primaries_, needs_));
  return check_fixed_room(primaries_, needs_, fixed_needs_);
}

}  // namespace banyan::backup
