// SlotMap: which group of servers has each slot, where groups without cluster mode share the keys.
//
//     version 7 slots 1024 hurried
//     group g1 redis+sentinel://10.0.0.1:26379/g1 0-511
//     group g2 redis://10.0.0.9:6379 512-1023
//     left g1 512-600
//     closed 100-120
//
// Vocabulary   A slot is *closed* while its owner changes: no server may be sent commands for it.
//              While a map is *hurried*, its followers look for the next one at once.
//              What is *left* at a group are keys of slots that it does not have: copies, which may
//              be deleted. Other keys of such slots may be the only ones.
// Invariants   Of two maps, the one with the higher version counts. Each slot has one owner.
// Threads      None; a value.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "topology/placement.h"

namespace banyan::topology {

struct SlotMap {
  // Of the hash in database 0 of each group that has the map, in the fields "version" and "map";
  // each follower has a field, too.
  static constexpr Bytes kKey = "banyan:slots";
  // The key at the target of a move that permits one copy to write there.
  static constexpr Bytes kCopyKey = "banyan-relay:slots";
  // A script that sets a field of kKey even if the server is at maxmemory. Every server lets a
  // script go on once it has run a write command, and HDEL is one that a full server accepts. The
  // flag allow-oom would have the same effect, but needs Redis 7.
  static constexpr const char* kSetField =
      "redis.call('HDEL', KEYS[1], '') return redis.call('HSET', KEYS[1], ARGV[1], ARGV[2])";

  struct Group {
    // Neither has spaces. The name never changes. A URL without Sentinels lists the servers that
    // may be the primary, and changes with them.
    std::string name, url;
    std::vector<bool> left = {};  // by slot; empty: nothing
    bool operator==(const Group&) const = default;
  };
  using Range = std::pair<std::uint32_t, std::uint32_t>;  // the first and the last

  std::uint64_t version = 0;  // 0: there is none
  bool is_hurried = false;
  std::vector<Group> groups = {};
  std::vector<std::uint32_t> owners = {};  // by slot, numbers in `groups`
  std::vector<bool> closed = {};           // by slot

  std::uint32_t slots() const { return static_cast<std::uint32_t>(owners.size()); }
  std::vector<Range> slots_of(std::uint32_t group) const;
  std::vector<Range> closed_slots() const;
  std::string text() const;
  bool operator==(const SlotMap&) const = default;
};

Result<SlotMap> parse_slot_map(Bytes text);

// Each group has these keys for itself. They belong to no slot and to no client.
inline bool is_control_key(Bytes key) { return key == SlotMap::kKey || key == SlotMap::kCopyKey; }

// In a deployment with so many slots: as Codis has them, or as Redis Cluster.
inline std::uint32_t slot_of(Bytes key, std::uint32_t slots) {
  return slots == Placement::kCodisSlots ? codis_slot(key) : cluster_slot(key);
}

}  // namespace banyan::topology
