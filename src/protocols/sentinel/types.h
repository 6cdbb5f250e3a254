// The types that all parts of Sentinel share: addresses, periods, and actions for the driver.
//
// Vocabulary   A *peer* is a server that this Sentinel watches: a primary, a replica, or another
//              Sentinel. A *group* is a primary with its replicas, and the Sentinels that watch it.
//              A *link* is a connection to a peer: one for commands and, to data servers, one for
//              the Pub/Sub messages by which Sentinels find each other.
// Invariants   Peer numbers are never reused, so a late event of an old peer is ignored.
// Threads      None; values.
//
// The driver   carries out the actions in order and reports results as later events. After
//              Disconnect it reports nothing more of that link. Persist does not block the actions
//              behind it: the core sends what depends on it after Stored.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/log_line.h"
#include "base/time.h"
#include "protocols/quorum/ballot.h"
#include "protocols/quorum/promises.h"
#include "resp/value.h"

namespace banyan::sentinel {

using quorum::AwakeInstant;
using quorum::Epoch;

struct Address {
  std::string host;
  int port = 0;
  bool operator==(const Address&) const = default;
};
std::string to_string(const Address& address);  // "127.0.0.1 6379"
bool is_run_id(Bytes text);                     // 40 letters and digits
bool is_ip(Bytes host);                         // 10.0.0.1, ::1; no name

// A keyed digest of `text`, which cannot be made without the key.
using Sign = std::string (*)(Bytes key, Bytes text);

// SENTINEL DEBUG shows and changes these; tests shorten them.
struct Periods {
  Duration info = 10s;
  Duration ping = 1s;
  Duration ask = 1s;
  Duration publish = 2s;
  Duration default_down_after = 30s;
  Duration default_failover_timeout = 180s;
  Duration tilt_trigger = 2s;
  Duration tilt = 30s;
  Duration replica_reconfiguration = 10s;
  Duration link_reconnect_min = 15s;
  Duration election_timeout = 10s;
  Duration script_runtime_max = 60s;
  Duration script_retry_delay = 30s;
  Duration stable = 30s;  // for which a preferred primary must be in step to get its role back
};

// The forms of SENTINEL FAILOVER.
enum class Manner : std::uint8_t {
  plain,        // coordinated if the primary can hand its role over, and otherwise forced
  coordinated,  // never without the primary
  forced,       // without the primary, whatever that loses
};

using PeerId = std::uint64_t;
enum class LinkKind : std::uint8_t { commands, messages };
struct LinkId {
  PeerId peer = 0;
  LinkKind kind = LinkKind::commands;
  auto operator<=>(const LinkId&) const = default;
};

// ---- Events.
struct Connected {
  LinkId link;
  std::string local_host;  // our end's address: what others can reach us at
  int local_port = 0;
};
struct Closed {  // or could not be connected
  LinkId link;
  bool is_refused = false;  // the machine answers, but refuses the connection
  bool is_orderly = false;  // the other end has closed it, which a firewall's reset does not
  bool is_invalid = false;  // we have closed it, because the input was no reply
  std::string error = "connection lost";
};
// At each tick, for each link that is being opened or waits for a reply: what
// Stream::unacknowledged_for() says.
struct Unacknowledged {
  LinkId link;
  Duration length{};
};
struct Replied {
  LinkId link;
  resp::Value reply;
};
// Published on this Sentinel by another one, after it authenticated like a client. Hellos on a
// messages link arrive as Replied.
struct HelloHeard {
  std::string text;
};
// SENTINEL IS-MASTER-DOWN-BY-ADDR: asks whether the primary is down, and for a vote. The answer may
// take a while.
struct Asked {
  std::uint64_t question = 0;
  Address primary;
  Epoch epoch{};
  std::string candidate;  // empty ("*"): no vote is wanted
};
struct Stored {  // the answer to Persist
  quorum::Promises::Number number = 0;
  bool is_stored = false;
};
struct Resolved {  // the answer to Resolve; no addresses: unknown
  std::string host;
  std::vector<std::string> ips;
};
struct ProgramStarted {
  std::uint64_t number = 0;
  std::int64_t process = 0;
};
struct ProgramEnded {  // or could not be started
  std::uint64_t number = 0;
  int exit_code = 0, signal = 0;
};
using Event = std::variant<Connected, Closed, Unacknowledged, Replied, HelloHeard, Asked, Stored,
                           Resolved, ProgramStarted, ProgramEnded>;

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
  std::vector<std::string> words;
};
struct Persist {  // write the configuration as it is now, then say Stored
  quorum::Promises::Number number = 0;
};
struct Answer {
  std::uint64_t question = 0;
  bool is_down = false;
  quorum::Vote vote;  // leader empty: none
};
using Level = LogLevel;
// Goes to the log and, above the debug level, to the subscribers of the channel of that name.
struct Announce {
  Level level = Level::notice;
  std::string name;
  std::string text;
};
struct Resolve {
  std::string host;
};
struct RunProgram {
  std::uint64_t number = 0;
  std::vector<std::string> words;
};
struct KillProgram {  // ProgramEnded follows
  std::uint64_t number = 0;
};
using Action = std::variant<Connect, Disconnect, Send, Persist, Answer, Announce, LogLine, Resolve,
                            RunProgram, KillProgram>;
using Actions = std::vector<Action>;

}  // namespace banyan::sentinel
