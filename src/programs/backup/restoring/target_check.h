// TargetCheck: finds out whether running servers can take the restored data, and changes nothing.
// It is the whole of a dry run, and the first half of a restore.
//
// How it works  It asks for each key whether it exists, and adds up the memory that each primary
//               needs. For a sample of the keys, it sends a write that cannot succeed, whose error
//               shows whether a real one would be allowed.
// Threads       One thread, which must not be that of the main loop. The calls block.
#pragma once

#include <algorithm>

#include "programs/backup/restoring/extraction.h"
#include "programs/backup/restoring/target_questions.h"

namespace banyan::backup {

struct LiveOptions {
  bool replaces = false, allows_eviction = false, is_best_effort = false;
};

// Every server accepts an argument of this size.
inline constexpr std::size_t kLiveBatchBytes = std::size_t{900} << 10;

// Returns about how much memory the key takes in a server.
std::uint64_t memory_need_of(const store::Entry& entry);

class TargetCheck final : public Target {
 public:
  TargetCheck(Servers& servers, Console& console, LiveOptions options)
      : servers_(servers), console_(console), options_(options) {}

  Result<> begin(const Shape& shape);
  Result<> add_key(unsigned database, const store::Entry& entry, UnixMs expiry) override;
  Result<> add_function(const std::string& name, Bytes code) override;
  Result<> add_indexes(unsigned database, const search::Catalog& catalog) override;
  Result<> finish() override;

  const Tally& existing() const { return existing_; }  // keys, libraries and indexes
  struct SavedIndexes {
    unsigned database;
    search::Catalog catalog;
    std::set<std::string> existing;  // the names of those that the target has
  };
  const std::vector<SavedIndexes>& indexes() const { return indexes_; }
  std::uint64_t existing_keys() const { return existing_keys_; }
  const PrimaryStates& primaries() const { return primaries_; }
  const Needs& needs() const { return needs_; }
  bool forbids_restore() const { return forbids_restore_; }
  // Returns true for a document that --best-effort has to leave out.
  bool is_too_large(const changes::Key& key) const {
    return std::ranges::count(too_large_, key) > 0;
  }

 private:
  struct Facts {
    values::Type type;
    std::uint64_t bytes;
    bool may_move;  // to the disk of a server with data-disk-size
  };

  Result<> look_for_slot_map();
  Result<> check_type(const store::Entry& entry);
  Result<> check_whole_size(const changes::Key& key, const store::Entry& entry);
  Result<> check_batch();
  bool is_in_sample(std::size_t index, const std::string& server);
  Result<> try_write(const changes::Key& key, values::Type type);
  void add_growth(const std::vector<std::size_t>& replaced);

  Servers& servers_;
  Console& console_;
  const LiveOptions options_;
  std::vector<changes::Key> keys_;
  std::vector<Facts> facts_;  // of `keys_`
  std::set<std::tuple<std::string, std::int64_t, values::Type>> tried_kinds_;
  std::set<std::string, std::less<>> tried_prefixes_;
  std::set<Bytes> known_commands_;
  std::optional<std::size_t> argument_limit_;
  std::vector<changes::Key> too_large_;
  std::vector<SavedIndexes> indexes_;
  PrimaryStates primaries_;
  Needs needs_, fixed_needs_;
  Tally existing_;
  std::uint64_t existing_keys_ = 0;
  bool forbids_restore_ = false, forbids_exists_ = false;
};

}  // namespace banyan::backup
