// The states, settings, events and actions of a replica's link to its primary (replica_link.h).
//
// Threads   None; values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/time.h"
#include "protocols/replication/types.h"

namespace banyan::replication {

enum class LinkState : std::uint8_t {
  none,  // we are a primary
  connect,
  connecting,
  ping_sent,
  auth_sent,
  port_sent,
  ip_sent,
  capa_sent,
  version_sent,
  compression_sent,
  psync_sent,
  awaiting_snapshot,
  receiving_snapshot,
  loading_snapshot,
  streaming,
};

struct LinkSettings {
  int listening_port = 6379;
  std::string announce_ip{};  // empty: not sent
  std::string user{}, password{};
  std::string version{};  // REPLCONF version; empty: not sent
  bool load_from_socket = false;
  bool wants_file = false;  // does not offer to take a snapshot of unknown length
  bool wants_compression = false;
  std::uint64_t epoch_min = 0;  // of a voter (protocols/quorum_mode): follows no earlier leader,
  bool acks_at_once = false, acks_disk = false;  // and confirms at once, or what its disk has
  std::int64_t fetches_to = 0;   // a candidate: no snapshot of epoch_min may be shorter
  std::string group{}, voter{};  // a voter takes no data of another group; its name, if an id
  Duration timeout = 60s;
};

namespace link {
// ---- Events. Follow this primary, or (nullopt) become one. `own` counts only if we were a primary
// until now: the log's id and offset, or nullopt if we have no data worth continuing from.
// `hands_over`: the other node must first become a primary (PSYNC ... FAILOVER).
struct TopologyChanged {
  std::optional<Address> primary;
  std::optional<Position> own;
  bool hands_over = false;
};
struct Connected {};
struct ConnectFailed {
  std::string error;
};
struct Closed {
  std::string error;  // empty: the primary closed in good order
};
struct ReplyLine {
  std::string text;  // "" is the primary's keep-alive
};
struct LineTooLong {};
struct SnapshotProgress {
  std::int64_t bytes = 0;  // since the last such event
};
// The number is that of BeginSnapshot, so that late events of an abandoned snapshot are ignored.
struct SnapshotReceived {
  std::uint64_t number = 0;
};
struct SnapshotFailed {  // it could not be stored
  std::uint64_t number = 0;
  std::string error;
  bool is_unknown = false;  // it has a type or a record that Banyan lacks
};
struct OldDataDropped {};  // no room for both: the old data goes before the new is complete
// The snapshot is complete and checked, and the old data go to make room for it. It is now the only
// copy, so its load is not given up for another primary.
struct MakingRoom {
  std::uint64_t number = 0;
};
struct SnapshotLoaded {
  std::uint64_t number = 0;
  std::string error;  // empty: complete and correct
};
struct StreamBytes {};  // something arrived in the stream, keep-alives included
struct StreamApplied {
  std::int64_t offset = 0;  // of the end of the last command or transaction that took effect
};
struct WriteFailed {
  std::string what;
  bool is_torn = false;     // a part of its transaction has taken effect
  bool is_unknown = false;  // Banyan lacks its command, its option or its type
};
struct StreamFsynced {
  std::int64_t offset = 0;
};
struct AckRequested {};  // REPLCONF GETACK in the stream
struct PrimaryReady {};  // it accepts replicas now: do not wait for the next attempt
using Event = std::variant<TopologyChanged, Connected, ConnectFailed, Closed, ReplyLine,
                           LineTooLong, SnapshotProgress, SnapshotReceived, SnapshotFailed,
                           OldDataDropped, MakingRoom, SnapshotLoaded, StreamBytes, StreamApplied,
                           WriteFailed, StreamFsynced, AckRequested, PrimaryReady>;

// ---- Actions.
struct Connect {
  Address primary;
};
struct Disconnect {};
struct SendCommand {
  std::vector<std::string> words;
};
struct SendNewline {};  // one "\n": we are alive, but busy loading
struct SendAck {
  std::int64_t offset = 0;
  std::optional<std::int64_t> fsynced;  // sent as FACK
};
// A payload follows on the link: store it beside the present data. `position` is that of the new
// data; nullopt if the primary does not tell it (SYNC). `mark` is empty if the length is known.
struct BeginSnapshot {
  std::uint64_t number = 0;
  std::optional<Position> position;
  std::int64_t length = 0;
  std::string mark;
};
struct LoadSnapshot {
  std::uint64_t number = 0;
};
struct AbortSnapshot {
  std::uint64_t number = 0;
};
// Replace the data by the loaded ones, in one step. The log restarts empty at this position (with a
// new id if nullopt), and our own replicas must reconnect.
struct AdoptSnapshot {
  std::optional<Position> position;
};
// The history has a new id: the log takes it, keeps the old one as its second id up to here, and
// disconnects our own replicas so that they learn it.
struct AdoptId {
  std::string replid;
};
struct ResumeStream {
  std::optional<Position> position;
};
struct BecomePrimary {
  std::optional<Position> position;  // nullopt: the data is no primary's history; keep no second id
};
struct HandOverMoved {
  HandOver to = HandOver::no;
};
// A snapshot will replace our data. The ends of the primary's histories (the present one, then
// earlier ones) tell which part of our data it has.
struct HistoryRefused {
  std::vector<Position> theirs;
};
using Action = std::variant<LogLine, Connect, Disconnect, SendCommand, SendNewline, SendAck,
                            BeginSnapshot, LoadSnapshot, AbortSnapshot, AdoptSnapshot, AdoptId,
                            ResumeStream, BecomePrimary, HandOverMoved, HistoryRefused>;
using Actions = std::vector<Action>;

inline void say(Level level, std::string text, Actions& out) {
  out.emplace_back(LogLine{level, std::move(text)});
}
}  // namespace link

}  // namespace banyan::replication
