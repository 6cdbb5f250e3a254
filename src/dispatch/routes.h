// Routes: the slots of a cluster that clients may use on this node, and the nodes that serve the
// others.
//
// Vocabulary   A *place* is a node as clients are told of it: "host:port". Place 0 is no node. A
//              slot is *at hand* when a command on one of its keys needs no further check: this
//              node owns it, the cluster works, and the slot is not *open*, which means that it is
//              being moved key by key. The *lease* is the time until which this node certainly owns
//              the slots that the map says it owns.
// Invariants   Without a cluster (`is_on`) nothing is asked of routes.
// Threads      set() and turn_on() under the exclusive gate; extend_lease() any time, from one
//              thread; the rest inside the gate.
// Failure      Errors are what Redis answers: MOVED, ASK, CROSSSLOT, TRYAGAIN, CLUSTERDOWN.
#pragma once

#include <atomic>
#include <bitset>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/slot_counts.h"
#include "base/time.h"
#include "commands/spec.h"
#include "data/store/keyspace.h"

namespace banyan::dispatch {

struct SlotMap {
  using Place = std::uint16_t;
  struct OpenSlot {
    bool is_importing = false;
    Place other = 0;
    bool operator==(const OpenSlot&) const = default;
  };

  std::vector<std::string> places{""};
  std::map<Place, std::string> ipv6_places{};  // those that clients of IPv6 find elsewhere
  std::vector<int> tls_ports{0};               // by place: the port for clients of TLS
  std::vector<Place> owners = std::vector<Place>(kClusterSlots);  // by slot
  std::map<std::uint32_t, OpenSlot> open_slots{};                 // by slot
  std::bitset<kClusterSlots> arriving{}, leaving{};               // that come, and go, whole
  Place self = 0;
  Place primary = 0;  // its slots may be read here after READONLY
  bool is_ok = false;
  bool rises = false;         // our slots are about to be served here: clients wait for that
  bool awaits_lease = false;  // when the lease is over, clients wait until it is extended
  bool reads_when_down = false, messages_when_down = true;
  bool mixes_slots = false;  // one command may use keys of several slots that are at hand
  bool operator==(const SlotMap&) const = default;
  void assign(std::size_t first_slot, std::size_t last_slot, Place owner);
};

class Routes {
 public:
  // A command that names keys, or shard channels.
  struct Question {
    std::span<const store::Key> keys;
    commands::Flag flags = commands::Flag::none;
    bool asks = false;           // the client said ASKING
    bool reads_replica = false;  // the client said READONLY
    bool imports = false;        // the client sends us whole slots
    bool uses_ipv6 = false;
    bool uses_tls = false;
    Instant now{};
  };

  bool is_on() const { return is_on_; }
  void turn_on() { is_on_ = true; }
  const SlotMap& map() const { return map_; }
  void set(SlotMap map);
  Instant extend_lease(Instant until) { return lease_.exchange(until); }  // returns the old end
  bool has_lease(Instant now) const { return now < lease_.load(std::memory_order_relaxed); }
  bool is_at_hand(std::uint32_t slot) const { return at_hand_[slot]; }
  const std::bitset<kClusterSlots>& at_hand() const { return at_hand_; }
  // This node's, or its primary's.
  bool is_ours(std::uint32_t slot) const {
    const SlotMap::Place owner = map_.owners[slot];
    return owner != 0 && (owner == map_.self || owner == map_.primary);
  }

  bool must_wait(const Question& question) const;
  // Whether this node may run the command. If its slot moves, that depends on which keys there are.
  Result<> judge(const Question& question) const;
  bool depends_on_keys(const Question& question) const {
    return !question.keys.empty() && map_.open_slots.contains(question.keys.front().table);
  }
  // Of such a command, under the locks of its keys, of which so many are not there.
  Result<> judge_missing(const Question& question, std::size_t missing) const;

 private:
  Result<> judge_mixed(const Question& question) const;
  std::string place(SlotMap::Place place, const Question& question) const;

  bool is_on_ = false;
  std::bitset<kClusterSlots> at_hand_;
  SlotMap map_;
  std::atomic<Instant> lease_{};
};

}  // namespace banyan::dispatch
