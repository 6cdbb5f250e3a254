// The events that the core of Cluster receives, and the actions that it returns.
//
// Vocabulary   A *link* is a connection of the cluster bus. Each node opens a link to every other
//              node; on it, it sends its messages and receives the answers to its pings. A link
//              that another node opened is *inbound*: we only answer on it.
// Invariants   Link numbers are never reused, so a late event of an old link is ignored.
// Threads      None; values.
//
// The driver   carries out the actions in order and reports results as later events. After
//              Disconnect it reports nothing more of that link. Persist does not block the actions
//              behind it: the core sends what depends on it after Stored.
#pragma once

#include <memory>

#include "base/log_line.h"
#include "base/time.h"
#include "protocols/cluster/message.h"
#include "protocols/quorum/promises.h"

namespace banyan::cluster {

// The monotonic clock measures durations; the wall clock is for people and other nodes.
struct Time {
  Instant instant{};
  UnixMs wall = 0;
};

struct LinkId {
  std::uint64_t number = 0;
  bool is_inbound = false;  // then the driver numbers it
  auto operator<=>(const LinkId&) const = default;
};

// ---- Events.
struct Connected {
  LinkId link;
};
struct Closed {  // or could not be connected
  LinkId link;
  bool is_refused = false;  // the machine answers, but refuses the connection
  bool is_reset = false;    // and not closed in an orderly way; a firewall does that, too
  std::string error = "connection lost";
};
struct Unreadable {  // a message that is ignored, or bytes after which Closed follows
  LinkId link;
  std::string error;
};
struct Received {
  LinkId link;
  std::string peer_host{}, local_host{};  // the link's ends
  std::shared_ptr<const Message> message;
};
struct Stored {  // the answer to Persist
  quorum::Promises::Number number = 0;
  bool is_stored = false;
};
// Of a primary with primary-max-lag: see lag_floor.h.
struct LagSeen {
  Duration bound{};
  quorum::Position floor{};         // has no id until a replica has been within the bound
  std::size_t replicas_within = 0;  // that have confirmed it
};
// The state of our data: reported at each tick, and whenever a handover waits for it.
inline constexpr Duration kNeverHeard = std::chrono::hours(24 * 365);
struct DataSeen {
  std::uint64_t offset = 0;
  NodeId primary{};         // the node they came from; none: we are a primary
  bool is_whole = false;    // a sync with that primary is complete
  Duration silence{};       // since it was last heard
  bool is_syncing = false;  // all of them are about to be replaced
  bool is_behind = false;   // we are a primary that has restarted, and a replica has more
  bool has_claim = false;   // we are a replica, and tell our primary of writes that we keep
  // If we are behind: the replicas whose histories contain ours, the best first. One is missing if
  // it replicates from another address than the one that it has in the cluster.
  std::vector<NodeId> successors{};
  // See departures.h. Without persistence, `saved` is nullopt.
  std::optional<SlotSet> saved{};
  SlotSet departed{}, left{};
  bool has_left_keys = false;                // some are still in memory
  std::optional<quorum::History> history{};  // of a replica
  std::optional<LagSeen> lag{};
  // As in Redis, 0 while a replica gets its data, so that clients are not sent to it.
  std::uint64_t told_offset() const { return is_syncing ? 0 : offset; }
  std::optional<CopyReport> told_copy() const {
    if (!history || told_offset() == 0) return std::nullopt;
    return CopyReport{*history,
                      static_cast<std::uint32_t>((is_whole ? silence : kNeverHeard) / 1s)};
  }
};
struct Paused {  // the answer to PauseWrites: nothing is written behind this offset
  std::uint64_t offset = 0;
};
// Stream::unacknowledged_for(): reported before each tick, for our links with unanswered pings
// and for those that are being opened.
struct Unacknowledged {
  LinkId link;
  Duration length{};
};
// A replica of a restarted primary has answered on its port for clients: see comeback.h.
struct LoadSeen {
  NodeId replica;
  bool is_loading = false;
};
using Event = std::variant<Connected, Closed, Unreadable, Received, Stored, DataSeen, Paused,
                           Unacknowledged, LoadSeen>;

// ---- Actions.
struct Connect {
  LinkId link;
  Address to;
};
struct Disconnect {
  LinkId link;
};
struct Send {
  LinkId link;
  std::shared_ptr<const Message> message;
};
struct Persist {  // write the configuration as it is now, then say Stored
  quorum::Promises::Number number = 0;
};
// Why a replica gets a new source of data. This decides which data it may lose by that.
enum class Move : std::uint8_t {
  none,      // the primary is the same
  failover,  // the shard has a new primary
  transfer,  // to another shard, or by CLUSTER REPLICATE: its data no longer count
};
struct Follow {  // become, or stay, a replica of this node
  NodeId primary;
  Address address;
  Move move = Move::none;
};
struct Reconnect {};  // to the primary, if the link seems to be up
struct Lead {};       // become a primary
struct PauseWrites {
  Duration length{};
};
struct ResumeWrites {};
struct DropSlots {  // others own them now: delete their keys, or see our primary do it
  SlotSet slots;
  std::vector<Slot> migrating{};  // those of them that this node was moving key by key
};
struct Deliver {  // to our subscribers
  Publication publication;
  bool is_sharded = false;
};
using Level = LogLevel;
using Action = std::variant<Connect, Disconnect, Send, Persist, Follow, Reconnect, Lead,
                            PauseWrites, ResumeWrites, DropSlots, Deliver, LogLine>;
using Actions = std::vector<Action>;

}  // namespace banyan::cluster
