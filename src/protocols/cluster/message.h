// The messages of the cluster bus, as Redis 7.0 to 7.2 sends them: bytes to a Message and back.
//
//   0 "RCmb"  4 length  8 version 1  10 port  12 type  14 count  16 current epoch  24 config epoch
//   32 offset  40 sender  80 slots (2048)  2128 its primary  2168 host (46)  2214 extensions
//   2216 unused (30): our servers use the last 19  2246 TLS port  2248 bus port  2250 flags
//   2252 state  2253 message flags
//   2256 the body, by type: gossip entries of 104 bytes and extensions; or what FAIL ... say
//
// Vocabulary   Numbers are big-endian. An *extension* is its length, its type, and data padded to
//              8 bytes; those of unknown types are skipped.
// Invariants   decode(encode(m)) == m. A message whose parts do not fill its length is refused.
// Threads      None.
// Failure      Any input gives a Message or an error. The receiver ignores a refused message and
//              keeps the link, so that newer versions can add types. frame_bytes() is stricter.
#pragma once

#include <variant>

#include "base/result.h"
#include "protocols/cluster/gossip.h"

namespace banyan::cluster {

enum class MessageType : std::uint16_t {
  ping,
  pong,
  meet,
  fail,
  publish,
  vote_request,  // FAILOVER_AUTH_REQUEST
  vote,          // FAILOVER_AUTH_ACK
  update,
  handover,  // MFSTART: a replica asks its primary for its place
  module,
  publish_shard,
};

enum MessageFlag : std::uint8_t {
  kPaused = 1,         // the sender pauses writes, for at least Settings::quiet_time() more: its
                       // offset is final
  kForced = 2,         // vote though the primary is alive
  kHasExtensions = 4,  // the sender understands them
  // Of UPDATE, between Banyan servers:
  kNotWanted = 8,   // the sender refuses these slots, which it was told it owns
  kSucceeded = 16,  // the owner followed the receiver, and took its place in that epoch
  kForgotten = 32,  // the receiver had these slots in that epoch, and has restarted without some
  kMayLag =
      64,  // in a Banyan server's vote request: only who knows the floor may vote (lag_floor.h)
};

// What a Banyan server tells another one in PING and PONG. Other servers neither set nor read them.
struct Marks {
  bool watches = false;        // the sender takes part in early failovers: see vanished.h
  bool suspects = false;       // the sender's primary seems to be out of reach
  bool has_vanished = false;   // the receiver's primary, as the sender finds
  bool disowns = false;        // this answer does not vouch for the receiver: see fence.h
  bool is_deputy = false;      // the receiver; in a vote request the sender, which asks early
  bool has_restarted = false;  // the sender, which has not served since: see comeback.h
  bool is_behind = false;      // the sender wants to be replaced
  bool inherits = false;       // in a vote request: see Handover::is_inheritance
  bool operator==(const Marks&) const = default;
};

struct Header {
  MessageType type = MessageType::ping;
  NodeId sender;
  NodeId primary{};         // the primary of the sender
  Address address{};        // an empty host: see where the message comes from
  std::uint16_t flags = 0;  // of the sender
  Epoch current_epoch{};
  Epoch config_epoch{};  // a replica tells its primary's, and its primary's slots
  SlotSet slots{};
  std::uint64_t offset = 0;  // in the replication stream
  bool is_ok = true;         // the cluster, as the sender sees it
  std::uint8_t message_flags = 0;
  // The rest is sent by Banyan servers only. Their statements about themselves are numbered,
  // because a message on one link may overtake one on another. Numbers grow, unless the clock was
  // set back before a restart.
  std::uint64_t statement = 0;
  Epoch won_epoch{};     // in which a primary took its place, if it did; an election, no other rise
  bool unpacks = false;  // the sender understands packed messages
  Marks marks{};
  bool operator==(const Header&) const = default;
};

struct Failure {
  NodeId id;
  bool operator==(const Failure&) const = default;
};
struct Publication {
  std::string channel, message;
  bool operator==(const Publication&) const = default;
};
struct Ownership {  // of UPDATE: the slots of a node, and their epoch
  Epoch config_epoch{};
  NodeId id;
  SlotSet slots;
  bool operator==(const Ownership&) const = default;
};
struct ModuleData {
  std::uint64_t module = 0;
  std::uint8_t type = 0;
  std::string data;
  bool operator==(const ModuleData&) const = default;
};

struct Message {
  Header header;
  // The type decides which alternative is used.
  std::variant<std::monostate, Gossip, Failure, Publication, Ownership, ModuleData> body{};
  bool operator==(const Message&) const = default;
};

inline constexpr std::size_t kHeaderBytes = 2256;
inline constexpr std::size_t kFrameStartBytes = 8;

// The length of the message, packed or not, that starts with these kFrameStartBytes or more. After
// an error the stream cannot be parsed any further: close it.
Result<std::size_t> frame_bytes(Bytes start);
Result<Message> decode(Bytes frame);  // packed or not
// Requires: hosts of 46 bytes at most.
std::string encode(const Message& message);

// On links with TLS, the fields of the port for clients and of their TLS port change places. To be
// called before encode() and after decode().
void exchange_ports(Message& message);

const char* to_string(MessageType type);  // as CLUSTER INFO and the log call it

}  // namespace banyan::cluster
