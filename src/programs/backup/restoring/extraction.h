// Extraction: gives the keys, functions and indexes that the source had at a point to a Target.
//
// How it works  The shards are handled one after the other. A shard without commands in the log is
//               passed on while its base is read, and any other one is replayed first. A shard
//               gives the keys of its own slots. While a slot moves key by key, a key that its
//               owner lacks may be in another shard, which gives it as of its later offset.
// Invariants    The target gets each key at most once.
// Threads       None. The call blocks.
// Failure       After an error, the target may have received some of the keys.
#pragma once

#include "changes/filter.h"
#include "data/store/entry.h"
#include "programs/backup/restoring/plan.h"
#include "programs/backup/store/other_clock.h"
#include "search/schema/catalog.h"

namespace banyan::backup {

class Target {
 public:
  virtual ~Target() = default;

  // `expiry` replaces the expiry time of the entry.
  virtual Result<> add_key(unsigned database, const store::Entry& entry, UnixMs expiry) = 0;
  virtual Result<> add_function(const std::string& name, Bytes code) = 0;
  // Called after the keys, for each database that has had search indexes.
  virtual Result<> add_indexes(unsigned /*database*/, const search::Catalog&) { return {}; }
  // Receives the auxiliary fields with the graphs of the first shard's vectors.
  virtual Result<> add_graph_field(Bytes /*name*/, Bytes /*value*/) { return {}; }
  virtual Result<> finish() = 0;
};

struct ExtractionOptions {
  changes::Filter filter{};   // if it has patterns or databases, only keys are restored
  changes::SlotRuns slots{};  // likewise; empty stands for all
  bool shifts_expiry = false;
  bool is_best_effort = false;  // keys and commands that cannot be restored are left out
  std::string temporary_directory{};
  // Beyond this, values move to temporary files. The default is half of what the process may use.
  std::optional<std::uint64_t> memory_bytes{};
  std::optional<OtherClock> target_clock{};  // by which the keys will expire

  bool is_partial() const { return !filter.checksum().empty() || !slots.empty(); }
};

struct Extracted {
  std::uint64_t keys = 0, functions = 0;
  std::uint64_t expired = 0;   // between the point and now, and therefore left out
  std::uint64_t strays = 0;    // in a shard that did not own their slot, and therefore left out
  std::uint64_t left_out = 0;  // keys and commands, with `is_best_effort`
};

// If there is a `trial`, it gets everything first, and the target gets nothing unless that
// succeeds.
Result<Extracted> extract(const Repository& repository, const Plan& plan,
                          const ExtractionOptions& options, Target& target,
                          Target* trial = nullptr);

}  // namespace banyan::backup
