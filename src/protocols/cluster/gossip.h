// Gossip: what a PING, PONG or MEET says besides its header: how other nodes are, and what the
// sender tells of itself in extensions.
//
// Threads      None; values.
#pragma once

#include <string>
#include <tuple>
#include <vector>

#include "protocols/cluster/types.h"
#include "protocols/quorum/history.h"

namespace banyan::cluster {

struct GossipEntry {
  NodeId id;
  std::uint32_t ping_sent_s = 0, pong_received_s = 0;  // of the wall clock
  Address address{};
  std::uint16_t flags = 0;
  bool operator==(const GossipEntry&) const = default;
};
struct Forgotten {
  NodeId id;
  std::uint64_t seconds = 0;  // for which it stays so
  bool operator==(const Forgotten&) const = default;
};
inline constexpr int kPriorityDefault = 100;

// What a replica tells the other replicas of its primary about its data, for their rank.
struct CopyReport {
  quorum::History history;
  std::uint32_t age_s = 0;  // since these data were last in step with the primary
  bool operator==(const CopyReport&) const = default;
};

struct Gossip {  // of PING, PONG, MEET
  std::vector<GossipEntry> entries{};
  Labels labels{};  // of the sender
  std::vector<Forgotten> forgotten{};
  NodeId shard{};
  // Of a primary of ours, to its replicas: which of its slots are open, sorted.
  std::vector<OpenSlot> open_slots{};
  // Of replicas of ours: see state.h.
  int priority = kPriorityDefault;
  NodeId feeder{};
  std::optional<CopyReport> copy{};
  // Between servers of ours: nodes whose process has ended, as the sender finds: see failures.h.
  std::vector<NodeId> ended{};
  SlotSet unsaved{};  // between servers of ours: see departures.h
  SlotSet left{};     // of a primary of ours, to its replicas: see departures.h
  // Of a primary of ours with primary-max-lag: see lag_floor.h. It has no id while it is unknown.
  std::optional<quorum::Position> floor{};
  std::uint64_t receivers_floor = 0;  // the offset that the receiver has last told as its floor
  // Between our servers, the zone is in the extension that Valkey has for a port, and that port has
  // another number. Version 0.5.0 sends and expects them so.
  bool has_our_numbers = false;
  bool has_secret = false;  // from Redis 8, in the extension that Valkey has for an IPv4 address
  bool operator==(const Gossip& other) const {  // in what it says, however it is written
    const auto said = [](const Gossip& g) {
      return std::tie(g.entries, g.labels, g.forgotten, g.shard, g.open_slots, g.priority, g.feeder,
                      g.ended, g.unsaved, g.left, g.copy, g.floor, g.receivers_floor);
    };
    return said(*this) == said(other);
  }
};

}  // namespace banyan::cluster
