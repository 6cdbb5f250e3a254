#include "programs/backup/restoring/replay.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "commands/call.h"
#include "commands/keys/families.h"
#include "commands/registry.h"
#include "config/setting.h"
#include "data/persist/long_aux.h"
#include "os/process.h"
#include "resp/index_writes.h"
#include "scripts/function_dump.h"
#include "scripts/source.h"

namespace banyan::backup {
namespace {

// The commands of a replication stream that the server runs outside the families of data commands.
constexpr std::array<Bytes, 9> kNodeCommands{"flushall", "flushdb",   "swapdb",
                                             "function", "trimslots", "cluster",
                                             "script",   "publish",   "spublish"};

const commands::Registry& data_commands() {
  static const commands::Registry registry(keys::data_families());
  return registry;
}

const commands::CommandSpec* find_data_command(std::span<const Bytes> words) {
  const commands::CommandSpec* const spec = data_commands().resolve(words).spec;
  return spec != nullptr && spec->run != nullptr ? spec : nullptr;
}

Result<unsigned> checked_database(std::optional<std::int64_t> number) {
  if (number && *number >= 0 && *number < Replay::kDatabases) return static_cast<unsigned>(*number);
  return fail(fmt::format("only the databases 0 to {} can be restored", Replay::kDatabases - 1));
}

// The keys were chosen by clients, so the hash function needs a secret, as it does in a server.
HashSecret random_secret() {
  HashSecret secret;
  os::fill_random({reinterpret_cast<char*>(&secret), sizeof secret});
  return secret;
}

}  // namespace

Replay::Replay(bool is_cluster, OverflowSettings overflow)
    : keyspace_({.databases = kDatabases, .secret = random_secret(), .by_slot = is_cluster}),
      overflow_(keyspace_, std::move(overflow)),
      context_{.keyspace = keyspace_, .rng = Rng(1), .expiry = commands::ExpiryMode::ignore} {
  session_.kind = commands::SessionKind::primary;
}

bool Replay::knows(std::span<const Bytes> words) {
  return find_data_command(words) != nullptr || !resp::index_command_of(words).empty() ||
         std::ranges::count(kNodeCommands, lower(words[0])) > 0;
}

void Replay::note_aux(Bytes name) {
  is_of_site_ |= name == persist::kAuxSite;
  if (name.starts_with("banyan-")) author_ = json_commands::Author::banyan;
  if (name == "valkey-ver" && author_ == json_commands::Author::redis)
    author_ = json_commands::Author::valkey;
}

Result<> Replay::use(const resp::SeriesSettings& settings) {
  config::Settings values;
  for (const auto& [name, value] : settings)
    if (const Result<> set =
            config::assign(*config::find_setting(name), values, {&value, 1}, nullptr);
        !set)
      return std::unexpected(Error(set.error()).in("the source's " + name));
  context_.time_series = values.time_series;
  return {};
}

Result<> Replay::insert(std::uint64_t database, persist::OwnedEntry entry) {
  TRY(const unsigned number, checked_database(static_cast<std::int64_t>(database)));
  const store::Key key = keyspace_.key(entry->key());
  commands::Database(context_, number).put(key, entry.release());
  overflow_.note_key(number, key);
  return {};
}

Result<> Replay::add_function(Bytes code) {
  TRY(const scripts::LibrarySource library, scripts::read_library(code));
  functions_[library.name] = code;
  return {};
}

Result<> Replay::run(const changes::Command& command) {
  const std::span<const Bytes> words = command.words;
  TRY(session_.database, checked_database(command.database));
  if (const commands::CommandSpec* const spec = find_data_command(words))
    return run_on_keys(*spec, words);
  if (!knows(words)) return fail("Banyan does not have this command");
  if (!resp::index_command_of(words).empty()) return catalogs_.replay(session_.database, words);
  const std::string name = lower(words[0]);
  if (name == "flushall" && !is_of_site_) catalogs_ = {};  // an active site keeps its indexes
  if (name == "flushdb" && !is_of_site_) catalogs_.by_database.erase(session_.database);
  if (name == "function") return run_function_command(words);
  if (name == "swapdb") return swap_databases(words);
  if (name == "cluster" && words.size() > 2 && equals_ignoring_case(words[1], "flushslot"))
    return flush_slots(words[2], words[2]);
  for (std::size_t i = 3; name == "trimslots" && i + 1 < words.size(); i += 2)
    TRY_DO(flush_slots(words[i], words[i + 1]));
  for (unsigned database = 0; name.starts_with("flush") && database < kDatabases; ++database)
    if ((name == "flushall" || database == session_.database) &&
        keyspace_.database(database).size() > 0)
      (void)keyspace_.detach(database);
  return {};
}

Result<> Replay::run_on_keys(const commands::CommandSpec& spec, std::span<const Bytes> words) {
  if (!spec.arity.accepts(words.size())) return fail("it has a wrong number of arguments");
  TRY(const std::vector<Bytes> persisted,
      json_commands::check_foreign_write(context_, session_.database, author_, words));
  commands::Database database(context_, session_.database);
  for (const Bytes key : persisted)
    database.set_expiry(database.place(keyspace_.key(key)), kNoExpiry);
  positions_.clear();
  keys_.clear();
  (void)commands::find_keys(spec, words, positions_);  // the handler finds the same fault
  for (const commands::KeyPosition& each : positions_)
    keys_.push_back(keyspace_.key(words[each.word]));
  context_.effects.begin(false);
  resp::Output output;
  resp::ReplyWriter reply(output, session_.protocol);
  commands::Call call{.words = words,
                      .keys = keys_,
                      .spec = spec,
                      .session = session_,
                      .db = database,
                      .reply = reply,
                      .registry = data_commands(),
                      .string_bytes_max = UINT32_MAX};
  Result<> ran = spec.run(call);
  context_.cold_copies.reset();
  for (const store::Key& key : keys_) overflow_.note_key(session_.database, key);
  return ran;
}

// The primary has accepted the command, so its conditions need not be tested again.
Result<> Replay::run_function_command(std::span<const Bytes> words) {
  const std::string verb = words.size() > 1 ? lower(words[1]) : "";
  if (verb == "flush" || (verb == "restore" && equals_ignoring_case(words.back(), "flush")))
    functions_.clear();
  if (words.size() < 3) return {};
  if (verb == "load") return add_function(words.back());
  if (verb == "delete") functions_.erase(std::string(words[2]));
  if (verb != "restore") return {};
  TRY(const std::vector<std::string> libraries, scripts::parse_function_dump(words[2]));
  for (const std::string& code : libraries) TRY_DO(add_function(code));
  return {};
}

Result<> Replay::swap_databases(std::span<const Bytes> words) {
  if (words.size() != 3) return fail(Errc::syntax);
  TRY(const unsigned first, checked_database(parse_int(words[1])));
  TRY(const unsigned second, checked_database(parse_int(words[2])));
  keyspace_.swap(first, second);
  std::swap(catalogs_.by_database[first], catalogs_.by_database[second]);
  return {};
}

Result<> Replay::flush_slots(Bytes first, Bytes last) {
  const auto from = parse_unsigned(first), to = parse_unsigned(last);
  if (!keyspace_.is_by_slot() || !from || !to || *to >= keyspace_.table_count())
    return fail("its arguments are not slots of a cluster");
  for (unsigned number = 0; number < kDatabases; ++number) {
    if (keyspace_.database(number).size() == 0) continue;
    std::vector<std::string> names;
    for (auto slot = static_cast<std::uint32_t>(*from); slot <= *to; ++slot) {
      const store::Table& table = keyspace_.database(number).table(slot);
      for (std::uint32_t bucket = 0; bucket < table.bucket_count(); ++bucket)
        table.visit_bucket(bucket, false,
                           [&](const store::Entry& entry) { names.emplace_back(entry.key()); });
    }
    for (const std::string& name : names)
      (void)commands::Database(context_, number).erase(keyspace_.key(name));
  }
  return {};
}

Result<> Replay::for_each(const std::function<Result<>(unsigned, store::Entry&)>& visit) {
  Result<> result;
  for (unsigned database = 0; database < kDatabases && result; ++database)
    if (keyspace_.database(database).size() > 0)
      keyspace_.for_each(database, [&](store::Entry& entry) {
        if (result) result = visit(database, entry);
      });
  return result;
}

}  // namespace banyan::backup
