// VoterBackups: copies the append-only files of voters, and later puts them back.
//
// Invariants   A backup is put back only if the voter's mark shows that it is outdated: no server
//              can notice more than that (docs/availability/recovery.md).
// Threads      None.
#pragma once

#include <map>
#include <string>

#include "protocols/quorum_mode/voter.h"
#include "sim/kernel/world.h"

namespace banyan::sim {

class VoterBackups {
 public:
  explicit VoterBackups(World& world) : world_(world) {}

  bool has(NodeId node) const { return backups_.contains(node); }
  // Of a running voter.
  void take(NodeId node);
  // Kills the node, puts its backup back, and starts it again.
  void restore(NodeId node);
  bool is_restoring() const { return is_restoring_; }
  std::uint64_t restores() const { return restores_; }

 private:
  struct Backup {
    std::string mark_path;
    quorum_mode::Rank rank{};
    std::map<std::string, std::string> files{};  // by path
  };
  void put_back(NodeId node, const Backup& backup);

  World& world_;
  std::map<NodeId, Backup> backups_;
  bool is_restoring_ = false;
  std::uint64_t restores_ = 0;
};

}  // namespace banyan::sim
