// MigrationTarget: the target's side of slot migrations: CLUSTER SYNCSLOTS, which only nodes send
// to each other.
//
//   IMPORT name source first last ...   what this connection sends from now on is of these slots
//   CHECKSUM   of what we have of them (digest_walk.h)
//   READY   we have all    SERVE   answered when we serve them
//   SITE state   what an active site knows of them
//
// Invariants   Only the source reads or writes these keys, and none of them expires. They stay only
//              if this node becomes their owner.
// Threads      The main worker's.
// Failure      If the connection ends, the keys that have arrived are deleted, unless this node
//              owns the slots by then.
#pragma once

#include <map>

#include "node/clients/deferred.h"
#include "node/cluster/slot_migration/digest_walk.h"
#include "node/cluster/slot_migration/membership.h"
#include "protocols/cluster/slot_migration.h"

namespace banyan::node {

class MigrationTarget {
 public:
  using OnEnd = std::function<void(const cluster::SlotMigration&)>;
  MigrationTarget(Membership& member, AbandonedWalks& abandoned, OnEnd on_end)
      : member_(member), abandoned_(abandoned), on_end_(std::move(on_end)) {}

  // `client`: the connection of the source. Returns whether this shard can follow the commands that
  // only Banyan knows.
  Result<bool> begin(std::uint64_t client, cluster::SlotMigration migration);
  Result<> send_digest(std::uint64_t client, DeferredReply held);
  // Answers DIGEST, for which only a source that is too old asks. It always fails.
  Result<> refuse_old_source(std::uint64_t client);
  Result<> take_site_state(std::uint64_t client, Bytes state);
  Result<> expect(std::uint64_t client);
  Result<> tell_when_served(std::uint64_t client, DeferredReply held);
  void end(std::uint64_t client);  // its connection has ended
  void spoil();                    // what has arrived was deleted: all must begin anew

  bool step();
  cluster::SlotSet slots() const;  // of all
  bool empty() const { return incoming_.empty(); }
  std::vector<const cluster::SlotMigration*> all() const;

 private:
  struct Incoming {
    cluster::SlotMigration migration;
    std::unique_ptr<DigestWalk> digest{};
    std::optional<DeferredReply> waits{};  // until we serve them
    bool is_spoilt = false, is_for_banyan = false;
  };
  Result<Incoming*> find(std::uint64_t client);
  bool has_only_banyan() const;
  void tell_replicas() const;

  Membership& member_;
  AbandonedWalks& abandoned_;
  OnEnd on_end_;
  std::map<std::uint64_t, Incoming> incoming_;  // by client
};

}  // namespace banyan::node
