#include "changes/redis_batch.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/check.h"
#include "base/number.h"
#include "changes/client_forms.h"
#include "changes/key_json.h"
#include "data/persist/dump.h"
#include "data/persist/value_commands.h"
#include "data/values/hash_value.h"
#include "resp/index_writes.h"
#include "resp/request_parser.h"
#include "resp/request_writer.h"

namespace banyan::changes {
namespace {

using resp::Value;

constexpr resp::Limits kLimitsOfBatch{.bulk_max = SIZE_MAX / 2};

// The target has the index, the field or the alias already, or has already lost it.
bool had_nothing_to_define(std::span<const Bytes> words, const Value& error) {
  constexpr Bytes kPhrases[] = {"already exists", "duplicate field", "unknown index",
                                "no such index",  "index not found", "does not exist"};
  std::string text = error.text;
  std::ranges::transform(text, text.begin(), to_lower);
  return !resp::index_command_of(words).empty() &&
         std::ranges::any_of(kPhrases, [&](Bytes phrase) { return text.contains(phrase); });
}

// Returns the key of a RESTORE whose payload may be too new for the target to read. Primaries
// replicate its expiry as an absolute time.
std::optional<persist::DumpedKey> newer_restore(Bytes name, std::span<const Bytes> words) {
  if (!name.starts_with("restore")) return std::nullopt;
  const auto value = persist::parse_dump(words[3], false);
  if (!value || value->version <= persist::kRdbVersionWritten) return std::nullopt;
  const UnixMs expiry = parse_int(words[2]).value_or(0);
  return value->as_key(words[1], expiry > 0 ? std::optional(expiry) : std::nullopt);
}

// Redis 8 and Valkey 9 replicate HINCRBYFLOAT as HSETEX key [KEEPTTL] FIELDS 1 field value, which
// older servers do not know. While no field expires, HSET has the same effect.
bool is_plain_hsetex(Bytes name, std::span<const Bytes> words, Expiring expiring) {
  if (name != "hsetex" || words.size() < 6 || words.size() > 7) return false;
  if (words.size() == 6) return equals_ignoring_case(words[2], "FIELDS");
  return equals_ignoring_case(words[2], "KEEPTTL") && expiring != Expiring::fields;
}

bool has_expiring_fields(const store::Entry& entry) {
  return entry.type() == values::Type::hash &&
         values::HashView(entry.body()).soonest_expiry() != kNoExpiry;
}

void add_commands_of(const store::Entry& entry, Questions& to) {
  persist::ValueProgress progress;
  do {
    progress.work = migration::kDivisionForAnyServer.bytes_min / 2;
  } while (!persist::append_as_commands(to.bytes, entry, entry.key(),
                                        {migration::kDivisionForAnyServer}, progress));
  to.count += static_cast<std::uint32_t>(progress.commands);
}

std::string describe_failure(std::span<const Bytes> words, const KeyUse& use, const Value& error) {
  const std::string key =
      use.changed.empty() ? "" : " " + resp::quoted(use.changed[0].key.substr(0, 128));
  const Bytes hint = use.name == "restore" && error.text.starts_with("ERR Bad data format")
                         ? " (the target may lack the type of this key, such as JSON or a filter)"
                         : "";
  return fmt::format("{}{}: {}{}", words[0], key, error.text, hint);
}

bool is_found(const Value& probe) {
  return probe.kind == Value::Kind::integer && probe.integer > 0;
}

// SWAPDB moves unsure keys to the other database, so they become unsure there too.
void add_swapped(std::span<const Bytes> words, std::set<Key, KeyOrder>& unsure) {
  const std::int64_t first = parse_int(words[1]).value_or(0);
  const std::int64_t second = parse_int(words[2]).value_or(0);
  for (const Key& key : std::vector<Key>(unsure.begin(), unsure.end()))
    if (key.database == first || key.database == second)
      unsure.insert({key.database == first ? second : first, key.key});
}

// `missing` holds the keys that the command's probes did not find.
void add_unsure(const KeyUse& use, bool has_failed, const std::vector<Bytes>& missing,
                std::set<Key, KeyOrder>& unsure) {
  const auto is_doubtful = [&](const KeyView& key) {
    return std::ranges::find(missing, key.key) != missing.end() || unsure.contains(key);
  };
  if (has_failed || std::ranges::any_of(use.inputs, is_doubtful)) {
    for (const KeyView& key : use.changed) unsure.insert(copy_of(key));
  } else if (use.extended && is_doubtful(*use.extended)) {
    unsure.insert(copy_of(*use.extended));
  }
}

}  // namespace

// ---- Adding commands.

void RedisBatch::select(std::int64_t database) {
  last_database_ = std::max(last_database_, database);
  if (std::exchange(database_, database) != database)
    commands_.add({"SELECT", std::to_string(database)});
}

void RedisBatch::mark_own(std::uint32_t begin) {
  if (own_.empty() || own_.back().second != begin) own_.emplace_back(begin, begin);
  own_.back().second = commands_.count;
}

void RedisBatch::add_own(std::int64_t database, std::span<const Bytes> words) {
  select(database);
  commands_.add(words);
  mark_own(commands_.count - 1);
}

void RedisBatch::add_probes(std::int64_t database) {
  if (expiring_ == Expiring::none || !may_probe_) return;
  const auto probe = [&](std::initializer_list<Bytes> words) {
    select(database);
    probes_.push_back(commands_.count);
    commands_.add(words);
  };
  has_pattern_ = has_pattern_ || use_.reads_by_pattern;
  if (expiring_ == Expiring::fields && !use_.fields.empty()) {
    for (const Bytes field : use_.fields) probe({"HEXISTS", use_.inputs.front().key, field});
    return;
  }
  for (const KeyView& input : use_.inputs) probe({"EXISTS", input.key});
  if (use_.extended) probe({"EXISTS", use_.extended->key});
}

void RedisBatch::add_change(const Command& command) {
  use_.analyse(command);
  if (const auto restored = newer_restore(use_.name, command.words))
    return add_key(command.database, *restored, persist::dump_version(command.words[3]));
  if (is_plain_hsetex(use_.name, command.words, expiring_)) {
    const Bytes plain[] = {"HSET", command.words[1], command.words.end()[-2], command.words.back()};
    return add_change({command.database, plain});
  }
  removes_others_ |= use_.name.starts_with("flush") || use_.name == "swapdb";
  if (use_.sets_expiry) expiring_ = std::max(expiring_, Expiring::keys);
  if (use_.sets_field_expiry) expiring_ = Expiring::fields;
  const auto forms = client_forms(command.words);
  if (forms && forms->empty()) return;
  add_probes(command.database);
  select(command.database);
  if (!forms) {
    commands_.add(command.words);
    return;
  }
  for (const OwnedWords& form : *forms) commands_.add(std::vector<Bytes>(form.begin(), form.end()));
}

// The key is written with ordinary commands, which every version knows. A value that only a module
// can read is passed to RESTORE unchanged.
void RedisBatch::add_key(std::int64_t database, const persist::RdbKey& key, int version,
                         Bytes purpose) {
  if (key.meta.expires_at) expiring_ = std::max(expiring_, Expiring::keys);
  auto entry = load_entry(key);
  if (!entry) {
    std::string dump;
    persist::begin_dump(dump, key.type);
    dump += key.payload;
    persist::end_dump(dump, version);
    return add_own(database, {"RESTORE", key.key, std::to_string(key.meta.expires_at.value_or(0)),
                              dump, "REPLACE", "ABSTTL"});
  }
  select(database);
  const std::uint32_t begin = commands_.count;
  if (*entry == nullptr || (*entry)->type() != values::Type::string)
    commands_.add({"DEL", key.key});
  if (*entry == nullptr) return mark_own(begin);
  const bool may_vanish = has_expiring_fields(**entry);  // before it could be renamed
  if (may_vanish) expiring_ = Expiring::fields;
  if (!purpose.empty() && !may_vanish && !removes_others_ && migration::is_large(**entry)) {
    held_bytes_ += (*entry)->memory_bytes();
    constexpr std::uint32_t kSlotsOfCodis = 1024;
    const std::string name = migration::temporary_name(key.key, purpose, kSlotsOfCodis);
    LargeKey& large =
        large_keys_.emplace_back(database, *std::move(entry), migration::TemporaryKey(name),
                                 commands_.count, commands_.bytes.size());
    commands_.add({"RENAME", name, key.key}).add({"PERSIST", key.key});
    large.bytes = commands_.bytes.size() - large.first_byte;
  } else {
    add_commands_of(**entry, commands_);
  }
  if (key.meta.expires_at)
    commands_.add({"PEXPIREAT", key.key, std::to_string(*key.meta.expires_at)});
  mark_own(begin);
}

void RedisBatch::include_large_keys(std::size_t built) {
  for (; !large_keys_.empty(); large_keys_.pop_back()) {
    const LargeKey& large = large_keys_.back();
    Questions whole;
    if (large_keys_.size() <= built) whole.add({"DEL", large.temporary.name()});
    add_commands_of(*large.entry, whole);
    commands_.bytes.replace(large.first_byte, large.bytes, whole.bytes);
    const auto shift = [&](std::uint32_t& at) {
      if (at > large.first_command) at = at + whole.count - 2;
    };
    shift(commands_.count);
    std::ranges::for_each(probes_, shift);
    for (auto& [begin, end] : own_) shift(begin), shift(end);
    for (Comparison& each : comparisons_) shift(each.at);
  }
}

template <class Visit>
void RedisBatch::for_each_command(const Visit& visit) const {
  resp::RequestParser parser;
  std::vector<Bytes> words;
  std::int64_t database = 0;
  Bytes rest = commands_.bytes;
  for (std::size_t number = 0; !rest.empty(); ++number, rest.remove_prefix(parser.consumed())) {
    words.clear();
    const auto parsed = parser.parse(rest, kLimitsOfBatch, words);
    CHECK(parsed == resp::RequestParser::Outcome::command);
    if (words[0] == "SELECT") database = parse_int(words[1]).value_or(0);
    visit(number, database, words);
  }
}

// The numbers of the commands stay. A database that is left without commands is not selected.
void RedisBatch::replace_index_commands(std::int64_t first_database, std::int64_t home) {
  const auto stays = [first_database](std::int64_t database, std::span<const Bytes> words) {
    return words[0] != "SELECT" &&
           (database < first_database || resp::index_command_of(words).empty());
  };
  std::set<std::int64_t> used{home};
  for_each_command([&](std::size_t, std::int64_t database, std::span<const Bytes> words) {
    if (stays(database, words)) used.insert(database);
  });
  Questions kept;
  std::vector<std::size_t> first_bytes;
  for_each_command([&](std::size_t, std::int64_t database, std::span<const Bytes> words) {
    first_bytes.push_back(kept.bytes.size());
    stays(database, words)
        ? kept.add(words)
        : kept.add({"SELECT", std::to_string(used.contains(database) ? database : home)});
  });
  for (LargeKey& large : large_keys_) large.first_byte = first_bytes[large.first_command];
  commands_ = std::move(kept);
  last_database_ = *used.rbegin();
}

bool RedisBatch::leave_out_indexes(std::size_t refused, std::int64_t home) {
  bool is_about_index = false;
  for_each_command([&](std::size_t number, std::int64_t, std::span<const Bytes> words) {
    is_about_index |= number == refused && !resp::index_command_of(words).empty();
  });
  if (is_about_index) replace_index_commands(0, home);
  return is_about_index;
}

bool RedisBatch::leave_out_last_database(std::int64_t home) {
  bool has_others = false;
  for_each_command([&](std::size_t, std::int64_t database, std::span<const Bytes> words) {
    has_others |=
        database == last_database_ && words[0] != "SELECT" && resp::index_command_of(words).empty();
  });
  if (!has_others) replace_index_commands(last_database_, home);
  return !has_others;
}

void RedisBatch::add_value(const Key& key, const Held& held) {
  if (held.dump.empty()) return add_own(key.database, {"DEL", key.key});
  if (const auto known = as_rdb_key(key.key, held))
    return add_key(key.database, *known, persist::dump_version(held.dump));
  if (held.expires_at) expiring_ = std::max(expiring_, Expiring::keys);
  add_own(key.database, {"RESTORE", key.key, std::to_string(held.expires_at.value_or(0)), held.dump,
                         "REPLACE", "ABSTTL"});
}

void RedisBatch::add_comparison(Key key, Held held) {
  add_own(key.database, {"DUMP", key.key});
  add_own(key.database, {"PTTL", key.key});
  held_bytes_ += held.dump.size();
  comparisons_.push_back({commands_.count - 2, std::move(key), std::move(held)});
}

// ---- Evaluating the results.

void RedisBatch::check(std::span<const Value> results, Findings& findings) const {
  CHECK(results.empty() || results.size() == commands_.count);
  for (const auto& [at, key, held] : comparisons_)
    if (results.empty() || results[at].is_error() ||
        !have_same_value(held.dump, results[at].text) ||
        held.expires_at.has_value() != (results[at + 1].integer >= 0))
      findings.unsure.insert(key);
  if (results.empty()) return trace(Outcome::lost, results, findings);
  const bool is_all_well =
      findings.unsure.empty() && !has_pattern_ && std::ranges::none_of(results, &Value::is_error) &&
      std::ranges::all_of(probes_, [&](std::uint32_t at) { return is_found(results[at]); });
  if (!is_all_well) trace(Outcome::known, results, findings);
}

void RedisBatch::follow(Findings& findings) const {
  if (!findings.unsure.empty()) trace(Outcome::pending, {}, findings);
}

void RedisBatch::trace(Outcome outcome, std::span<const Value> results, Findings& findings) const {
  resp::RequestParser parser;
  Bytes rest = commands_.bytes;
  std::vector<Bytes> words, missing;
  KeyUse use;
  std::int64_t database = 0;
  auto probe = probes_.begin();
  auto own = own_.begin();
  for (std::uint32_t at = 0; at < commands_.count; ++at) {
    words.clear();
    const auto parsed = parser.parse(rest, kLimitsOfBatch, words);
    CHECK(parsed == resp::RequestParser::Outcome::command);
    rest.remove_prefix(parser.consumed());
    const bool has_failed = outcome == Outcome::known && results[at].is_error() &&
                            !had_nothing_to_define(words, results[at]);
    if (probe != probes_.end() && *probe == at) {
      ++probe;
      if (outcome == Outcome::lost || (outcome == Outcome::known && !is_found(results[at])))
        missing.push_back(words[1]);
      continue;
    }
    if (own != own_.end() && own->second <= at) ++own;
    const bool selects = words[0] == "SELECT", is_own = own != own_.end() && own->first <= at;
    if (selects) database = parse_int(words[1]).value_or(0);
    if ((selects || is_own) && !has_failed) continue;
    use.analyse({database, words});
    if (has_failed)
      (selects || is_own ? findings.difference : findings.failure) =
          describe_failure(words, use, results[at]);
    if (selects || is_own) continue;
    if (use.name == "swapdb") add_swapped(words, findings.unsure);
    const bool is_unknown = use.reads_by_pattern && (has_pattern_ || !findings.unsure.empty());
    add_unsure(use, has_failed || is_unknown, missing, findings.unsure);
    missing.clear();
  }
}

}  // namespace banyan::changes
