// ShardTable: tracks which node of a cluster is the primary of each shard that is followed.
//
// How it works  A shard keeps its name through failovers. The successor of its primary is a former
//               replica that owns slots under a later epoch. After a restart of the reader, a shard
//               is recognised by the slots that it had.
// Invariants    No node is the primary of two shards. A list of nodes from a member that has missed
//               a failover does not take a shard back to its old primary.
// Threads       None.
#pragma once

#include <map>
#include <set>

#include "changes/copy_settings.h"
#include "topology/cluster_nodes.h"

namespace banyan::changes {

using topology::ClusterNode;

// Returns the slots that a node claims in its own line of CLUSTER NODES.
Claim claim_of(const ClusterNode& node);

class ShardTable {
 public:
  // A shard that has had no primary for this long counts as removed.
  static constexpr Duration kAbsenceMax = 5s;

  struct Entry {
    std::string node{};  // the id of the primary; empty until it is recognised
    std::int64_t epoch = 0;
    std::set<std::string> replicas{};
    SlotRuns stored_slots{};
    std::optional<Instant> absent_since{};
  };

  // With `has_all`, the table holds every shard of the cluster. Otherwise it holds only the shard
  // of the node that sent the first list, and that shard has an empty name.
  explicit ShardTable(bool has_all) : has_all_(has_all) {}

  void add_stored(const std::string& name, SlotRuns slots) {
    shards_[name].stored_slots = std::move(slots);
  }
  // Returns the names of the shards that are gone.
  std::vector<std::string> update(const std::vector<ClusterNode>& nodes, Instant now);

  const std::map<std::string, Entry>& shards() const { return shards_; }

 private:
  bool is_taken(const ClusterNode& node) const;
  const ClusterNode* find_primary(const Entry& shard, const std::vector<ClusterNode>& nodes) const;
  const ClusterNode* recognise(const Entry& shard, const std::vector<ClusterNode>& nodes) const;
  void add_new(const std::vector<ClusterNode>& nodes);

  const bool has_all_;
  std::map<std::string, Entry> shards_;
};

}  // namespace banyan::changes
