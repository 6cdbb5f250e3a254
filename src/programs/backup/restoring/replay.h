// Replay: the data of one shard in this process. It runs the commands of the log with the server's
// own handlers, as a replica would.
//
// Invariants   No key expires, unless the log deletes it.
// Threads      None.
// Failure      A command fails if Banyan lacks it, or if its handler returns an error.
#pragma once

#include <map>

#include "changes/change.h"
#include "commands/context.h"
#include "commands/json/foreign_writes.h"
#include "commands/keys.h"
#include "commands/session.h"
#include "data/persist/owned_entry.h"
#include "programs/backup/restoring/overflow.h"
#include "resp/series_settings.h"
#include "search/schema/changes.h"

namespace banyan::backup {

class Replay {
 public:
  static constexpr unsigned kDatabases = 4096;

  explicit Replay(bool is_cluster, OverflowSettings overflow = {});

  // Returns whether run() knows the command.
  static bool knows(std::span<const Bytes> words);

  // The auxiliary fields of the base show which kind of server has written the log.
  void note_aux(Bytes name);
  Result<> use(const resp::SeriesSettings& settings);
  Result<> insert(std::uint64_t database, persist::OwnedEntry entry);
  Result<> add_function(Bytes code);
  // Old versions of Redis replicate relative expiry times, which count from this time.
  void set_time(UnixMs time) { context_.now = time; }
  Result<> run(const changes::Command& command);
  // Call this after insert() and run(), with the size of their input. An error ends the replay.
  Result<> make_room(std::size_t bytes) { return overflow_.note_input(bytes); }

  // Stops at the first error of `visit`. It may get the stub of a value that is on disk.
  Result<> for_each(const std::function<Result<>(unsigned database, store::Entry& entry)>& visit);
  const std::map<std::string, std::string>& functions() const { return functions_; }  // by name
  const search::Catalogs& catalogs() const { return catalogs_; }

 private:
  Result<> run_on_keys(const commands::CommandSpec& spec, std::span<const Bytes> words);
  Result<> run_function_command(std::span<const Bytes> words);
  Result<> swap_databases(std::span<const Bytes> words);
  Result<> flush_slots(Bytes first, Bytes last);

  store::Keyspace keyspace_;
  Overflow overflow_;
  commands::Context context_;
  commands::Session session_;
  json_commands::Author author_ = json_commands::Author::redis;
  std::map<std::string, std::string> functions_;
  search::Catalogs catalogs_;
  bool is_of_site_ = false;
  std::vector<commands::KeyPosition> positions_;
  std::vector<store::Key> keys_;
};

}  // namespace banyan::backup
