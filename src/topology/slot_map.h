// SlotMap: records which group of servers owns each slot, in a deployment where groups without
// cluster mode share the keys.
//
//     version 7 slots 1024 hurried
//     group g1 redis+sentinel://10.0.0.1:26379/g1 0-511
//     group g2 redis://10.0.0.9:6379 512-1023
//     left g1 512-600
//     closed 100-120
//
// Vocabulary   A slot is *closed* while its owner changes. No commands for it may be sent then.
//              While a map is *hurried*, its followers poll for the next version at short
//              intervals.
//              Slots are *left* at a group that no longer owns them but may still have copies of
//              their keys, which may be deleted. A key of any other slot that the group does not
//              own may be the only copy.
// Invariants   Of two maps, the one with the higher version applies. Each slot has one owner.
// Threads      None; a value.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "topology/placement.h"

namespace banyan::topology {

struct SlotMap {
  // The name of the hash, in database 0 of each group, that stores the map in the fields "version"
  // and "map". Each follower has a field in it, too.
  static constexpr Bytes kKey = "banyan:slots";
  // The key at the target of a move that permits one copy to write there.
  static constexpr Bytes kCopyKey = "banyan-relay:slots";
  // A script that sets a field of kKey even if the server is at maxmemory. Every server lets a
  // script go on once it has run a write command, and HDEL is one that a full server accepts. The
  // flag allow-oom would have the same effect, but needs Redis 7.
  static constexpr const char* kSetField =
      "redis.call('HDEL', KEYS[1], '') return redis.call('HSET', KEYS[1], ARGV[1], ARGV[2])";

  struct Group {
    // Neither contains spaces. The name never changes. A URL without Sentinels lists the servers
    // that may be the primary, and changes when they do.
    std::string name, url;
    std::vector<bool> left = {};  // indexed by slot; empty if no slot is left
    bool operator==(const Group&) const = default;
  };
  using Range = std::pair<std::uint32_t, std::uint32_t>;  // the first and the last slot

  std::uint64_t version = 0;  // 0 means that there is no map
  bool is_hurried = false;
  std::vector<Group> groups = {};
  std::vector<std::uint32_t> owners = {};  // for each slot, an index into `groups`
  std::vector<bool> closed = {};           // indexed by slot

  std::uint32_t slots() const { return static_cast<std::uint32_t>(owners.size()); }
  std::vector<Range> slots_of(std::uint32_t group) const;
  std::vector<Range> closed_slots() const;
  std::string text() const;
  bool operator==(const SlotMap&) const = default;
};

Result<SlotMap> parse_slot_map(Bytes text);

// Each group has its own copy of these keys. They belong to no slot and to no client.
inline bool is_control_key(Bytes key) { return key == SlotMap::kKey || key == SlotMap::kCopyKey; }

// Returns the slot of a key, computed as in Codis or as in Redis Cluster, depending on `slots`.
inline std::uint32_t slot_of(Bytes key, std::uint32_t slots) {
  return slots == kCodisSlots ? codis_slot(key) : cluster_slot(key);
}

}  // namespace banyan::topology
