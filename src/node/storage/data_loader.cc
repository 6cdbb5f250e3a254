#include "node/storage/data_loader.h"

#include <algorithm>

#include "base/number.h"
#include "data/persist/long_aux.h"
#include "data/persist/rdb_head.h"
#include "data/persist/saved_indexes.h"
#include "node/search/search_driver.h"
#include "node/storage/stream_databases.h"

namespace banyan::node {

namespace {
// Fields that are informational, or read elsewhere.
constexpr Bytes kKnownAux[] = {persist::kAuxSite,
                               persist::kAuxSiteContinued,
                               "aof-base",
                               "aof-preamble",
                               "ctime",
                               "redis-bits",
                               "redis-ver",
                               "repl-id",
                               "repl-offset",
                               "repl-stream-db",
                               "used-mem",
                               "valkey-ver",
                               persist::kAuxCutMs,
                               persist::kAuxHadAof,
                               persist::kAuxAncestry,
                               persist::kAuxAsOfMs,
                               "slot-info",
                               "cluster-asm-task",
                               persist::kAuxLastWrite,
                               persist::kAuxLocalWrites,
                               persist::kAuxRepaired,
                               persist::kAuxStoresMembers,
                               persist::kAuxWatched};
constexpr std::size_t kUnknownAuxMax = 16;  // that are named in the log
}  // namespace

void DataLoader::report(Logger& logger) const {
  if (!persist::is_known_rdb_version(version_))
    logger.warning("{}", persist::newer_version_warning(version_));
  if (origin_.was_repaired)
    logger.warning(
        "These data come from a file that banyan-check has repaired, so keys may be missing, and "
        "later writes to those keys may give wrong values.");
  for (const std::string& key : empty())
    logger.notice("The key {} was not loaded because its value is empty.", key);
  for (const std::string& key : maker_.figures().corrected)
    logger.warning("Corrected an inconsistency while loading the key {}", key);
  for (const std::string& name : unknown_aux_)
    logger.notice("Ignored the unknown auxiliary field '{}' of the snapshot.", name);
  for (const auto& [name, library] : functions_.all())
    if (library->is_disabled()) logger.warning("{}", library->warning());
}

void warn_of_changed_results(Node& node) {
  for (const auto& [name, library] : node.shared().functions.all())
    if (library->may_differ_in_luajit())
      node.logger().warning(
          "The library '{}' comes from a version that ran scripts in LuaJIT. Functions such as "
          "cjson.encode and string.format now return what they do in Redis. If your data depend on "
          "their earlier results, correct the library before clients call it (see the changelog).",
          name);
}

void DataLoader::adopt_rest(Node& node) {
  node.shared().functions.replace_by(functions_);
  node.search().adopt(catalogs_, std::exchange(graphs_, {}));
  if (site_ != nullptr) site_->on_snapshot(std::move(site_state_));
}

Result<> DataLoader::on_aux(Bytes key, Bytes value) {
  if (const std::optional<std::uint64_t> database = persist::database_of_graphs(key)) {
    graphs_[*database].add(value);
    return {};
  }
  if (key == persist::kAuxAncestry) origin_.ancestry = log::Ancestry::parse(value);
  if (key == persist::kAuxLastWrite) origin_.last_write = log::Position::parse(value);
  if (key == persist::kAuxWatched) origin_.was_watched = true;
  if (key == persist::kAuxLocalWrites) origin_.has_local_writes = true;
  if (key == persist::kAuxRepaired) origin_.was_repaired = true;
  if (key == "valkey-ver") origin_.is_of_valkey = true;
  // Those versions reported Redis 7.2.5, but never wrote its format, which is version 11.
  if (key == "redis-ver") origin_.is_of_luajit = value == "7.2.5" && version_ != 11;
  if (key == persist::kAuxAsOfMs) origin_.as_of_ms = parse_int(value).value_or(0);
  if (std::ranges::find(kKnownAux, key) == std::end(kKnownAux) &&
      !persist::database_of_indexes(key) && unknown_aux_.size() < kUnknownAuxMax)
    unknown_aux_.emplace(key.substr(0, 128));
  if (key == persist::kAuxSite && !value.empty()) {
    origin_.has_site_state = true;
    if (site_ != nullptr) site_state_ = site_->begin_loading();
  }
  if (site_state_ != nullptr && (key == persist::kAuxSite || key == persist::kAuxSiteContinued))
    site_state_->add(value);
  if (key == "used-mem" && parse_int(value) > 0) used_bytes_ = parse_int(value);
  if (key == "repl-id") origin_.replication_id = value;
  if (key == "repl-offset") origin_.offset = parse_int(value).value_or(-1);
  if (key == "repl-stream-db") {
    origin_.stream_db = parse_int(value).value_or(0);
    origin_.has_stream_db = has_database(origin_.stream_db, maker_.content().size());
  }
  return {};
}

Result<> DataLoader::on_select(std::uint64_t db) {
  const std::size_t count = maker_.content().size();
  if (db >= count) return std::unexpected(lacks_database(db, count));
  database_ = db;
  return {};
}

Result<> DataLoader::on_resize(std::uint64_t keys, std::uint64_t) {
  if (maker_.spiller() != nullptr) maker_.spiller()->expect(keys);
  return {};
}

// Our own snapshots define their indexes before the first key.
void DataLoader::keep_indexed_values() {
  for (const auto& [database, catalog] : catalogs_.by_database)
    for (const auto& [name, entry] : catalog.entries()) {
      if (entry.definition == nullptr) continue;
      for (const std::string& prefix : entry.definition->prefixes)
        maker_.spiller()->keep(
            static_cast<unsigned>(database),
            entry.definition->is_json ? values::Type::document : values::Type::hash, prefix);
    }
}

void DataLoader::ask_whether_to_keep() {
  if (!keeps_keys_ || std::exchange(keeps_keys_, nullptr)(used_bytes_)) [[likely]]
    return;
  maker_.only_check();
  site_ = nullptr;
}

std::optional<persist::LargeValue::Options> DataLoader::on_large_value(Bytes) {
  ask_whether_to_keep();
  return maker_.options_of_large_values();
}

Result<> DataLoader::on_key(const persist::RdbKey& key) {
  if (++keys_seen_ == 1 && maker_.spiller() != nullptr) keep_indexed_values();
  ask_whether_to_keep();
  if (foreign_.note(database_, key) || foreign_.any()) [[unlikely]]
    return foreign_.has_enough() ? foreign_.verdict() : Result<>();
  return maker_.add(database_, key);
}

Result<> DataLoader::on_function(Bytes code) {
  const auto add = [&]() -> Result<> {
    std::vector<scripts::Library> libraries(1);
    TRY(libraries[0], scripts::read_library_alone(code));
    return functions_.add(std::move(libraries), false);
  };
  if (const Result<> added = add(); !added)
    return fail(Errc::corrupt,
                fmt::format("a library of functions cannot be loaded: {}", added.error().text()));
  return {};
}

Result<> DataLoader::on_indexes(std::uint64_t db, std::span<const Bytes> command) {
  const std::size_t count = maker_.content().size();
  if (db >= count) return std::unexpected(lacks_database(db, count));
  const Result<> replayed = catalogs_.replay(db, command);
  if (replayed) return {};
  const std::string what =
      command[0] == "FT._MERGE" ? "indexes" : fmt::format("index {:?}", command[1]);
  return fail(Errc::corrupt,
              fmt::format("The search {} cannot be loaded: {}", what, replayed.error().text()),
              {ErrorKind::foreign_data});
}

Result<> DataLoader::on_last_key() {
  TRY_DO(maker_.finish());
  return foreign_.verdict();
}

Result<> DataLoader::on_end() {
  TRY_DO(maker_.finish());
  std::uint64_t keys = 0;
  for (const auto& tables : maker_.content()) keys += tables->size();
  CHECK(keys == keys_loaded());
  if (!origin_.last_write &&
      (keys_seen_ > 0 || !functions_.all().empty() || !catalogs_.by_database.empty()))
    origin_.last_write.emplace();
  return {};
}

Restored restored_by(const DataLoader& loader) {
  Restored restored{.stream_db = 0, .expired = loader.expired()};
  restored.last_write = loader.origin().last_write;
  if (loader.origin().was_repaired) restored.origin = Restored::Origin::salvage;
  restored.was_watched = loader.origin().was_watched;
  restored.is_of_luajit = loader.origin().is_of_luajit;
  restored.has_local_writes = loader.origin().has_local_writes;
  // The stream continues in a database that this node lacks, so it cannot be followed from here.
  if (!loader.origin().has_stream_db) return restored;
  restored.ancestry = loader.origin().ancestry;
  restored.stream_db = loader.origin().stream_db;
  const auto id = log::ReplicationId::parse(loader.origin().replication_id);
  const auto offset = log::Offset::from_wire(loader.origin().offset);
  if (id && offset) restored.position = {*id, *offset};
  if (id && offset && restored.last_write == log::Position{}) restored.last_write = {*id, *offset};
  return restored;
}

}  // namespace banyan::node
