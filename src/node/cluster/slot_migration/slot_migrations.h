// SlotMigrations: the migrations of whole slots to and from this node: runs those of CLUSTER
// MIGRATESLOTS one after the other, and remembers how the last ones ended.
//
// Threads   The main worker's.
#pragma once

#include <deque>

#include "node/cluster/slot_migration/migration_source.h"
#include "node/cluster/slot_migration/migration_target.h"

namespace banyan::node {

class SlotMigrations {
 public:
  explicit SlotMigrations(Membership& member);
  ~SlotMigrations();

  struct Request {
    cluster::SlotSet slots;
    cluster::NodeId target;
    std::string name{};  // empty: a new one
  };
  // Adds all of them, or none.
  Result<> add(const std::vector<Request>& requests);
  // Those from this node: one by its name, or all.
  Result<> cancel(Bytes name = {});
  // The source has agreed to send these slots (CLUSTER MIGRATION IMPORT), but may not have begun.
  void await(const cluster::SlotMigration& migration);
  // At the end of each turn; true if there is more to do at once.
  bool step();

  MigrationTarget& target() { return target_; }
  const MigrationTarget& target() const { return target_; }
  std::vector<const cluster::SlotMigration*> all() const;  // the newest first
  cluster::SlotSet leaving() const;

 private:
  void start_next();
  void end_first();
  void remember(const cluster::SlotMigration& migration);

  Membership& member_;
  AbandonedWalks abandoned_;
  std::deque<cluster::SlotMigration> outgoing_;  // the first one is under way
  std::unique_ptr<MigrationSource> source_;      // of the first one
  MigrationTarget target_;
  std::deque<cluster::SlotMigration> ended_;
  Instant rests_until_{};
  std::uint64_t reads_seen_ = 0;
};

}  // namespace banyan::node
