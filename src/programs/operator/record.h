// Record: what the pods of a resource may still be using, although its spec or its Secrets say
// something else by now. It is kept in the Secret NAME-operator, which no pod mounts.
//
// The status of the resource cannot hold the record, because the record includes passwords, and a
// restore of the namespace drops the status.
//
// Vocabulary   The pods are *at rest* if all of them are as the record describes them.
// Invariants   The record is written before anything that follows from it. A password or an
//              authority leaves it only while the pods are at rest. If the Secret is lost, the
//              record begins again with what is present.
// Threads      None; a value.
#pragma once

#include "programs/operator/resource.h"

namespace banyan::kubernetes {

// What a spec and its Secrets ask for.
struct Goal {
  Resource resource;
  std::string password = {}, authority = {};
};

struct Record {
  // Between a single server and a group there is a single server with Sentinels, so that the other
  // programs can turn to the Sentinels or away from them while the primary cannot change.
  enum class Sentinels : std::uint8_t { unknown, none, joining, present };

  std::string spec = {};                         // the last valid one
  std::string accepted = {};                     // see held_changes.h
  std::string demands = {};                      // see habitat.h
  std::vector<std::string> passwords = {};       // internal ones, the newest last
  std::string authority = {}, authorities = {};  // PEM: that of the spec, and all that are in use
  std::string tls_secret = {};  // pods get a new one only after all of them trust its authority
  std::string restart = {};     // the last request
  Sentinels sentinels = Sentinels::unknown;
  int shards = 0;  // the number in effect, within the range of the spec; 0: not recorded
  int filled_shards = deploy::kShardsMax;  // see deploy/description.h

  static Record read(Texts texts);
  Texts texts() const;

  // Adds what the goal needs. `servers` is the number of members that the first shard has.
  void begin(const Goal& goal, int servers);
  // For pods that are at rest: takes the next step towards the goal, or drops what is unused.
  void advance(const Goal& goal);
  // Returns the resource as the pods are to be now.
  Resource in_effect(const Goal& goal, int servers) const;
};

}  // namespace banyan::kubernetes
