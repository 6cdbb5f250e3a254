// ReplicaLink: the replica's side of replication: connects, does the handshake, resyncs partially
// or takes a full snapshot, follows the stream, and starts again after any failure.
//
//   none --TopologyChanged--> connect --> connecting --> ping_sent --> [auth_sent] --> port_sent
//    --> [ip_sent] --> capa_sent --> [version_sent] --> psync_sent --+CONTINUE--> streaming
//   psync_sent --+FULLRESYNC or SYNC--> awaiting_snapshot --> receiving_snapshot
//    --> loading_snapshot --> streaming            any state --failure--> connect
//
// Vocabulary   The *position* is the replication id and offset of this node's data, in any state of
//              the link: PSYNC asks to continue from there. nullopt: no primary knows the data.
// Invariants   The position changes by four events only: StreamApplied (a whole command took
//              effect), SnapshotLoaded (the new data is complete), OldDataDropped, and a change of
//              role. A sync that fails earlier leaves data and position as they were.
//              After a *fault* (a write of the primary that failed here) only a snapshot brings the
//              link up again, so the failed write is never acknowledged.
//              Two attempts to connect are at least kRetryPause apart, unless REPLICAOF changes
//              the primary or PrimaryReady comes. Invalid input of the primary causes at worst a
//              log line and a retry.
// Threads      None. Owned by one thread.
// Failure      None of its own.
//
// The driver   carries out the actions in order and reports results as later events; after
//              Disconnect it reports nothing more of that socket. While wants_lines(), it splits
//              the input with LineReader; in receiving_snapshot with PayloadReader; in streaming
//              the input is commands.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/time.h"
#include "protocols/replication/link_trouble.h"
#include "protocols/replication/safekeeping.h"
#include "protocols/replication/types.h"

namespace banyan::replication {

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

class ReplicaLink {
 public:
  enum class State : std::uint8_t {
    none,  // we are a primary
    connect,
    connecting,
    ping_sent,
    auth_sent,
    port_sent,
    ip_sent,
    capa_sent,
    version_sent,
    psync_sent,
    awaiting_snapshot,
    receiving_snapshot,
    loading_snapshot,
    streaming,
  };
  struct Settings {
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
  static constexpr Duration kRetryPause = 1s;
  // Each snapshot costs the primary much. While they are of no use, the pause between them doubles.
  static constexpr Duration kUselessPauseMax = 30s;
  // What Banyan lacks does not go away by itself, so the pauses after that are much longer.
  static constexpr Duration kUnknownPauseMin = 15s, kUnknownPauseMax = 300s;
  static constexpr Duration kAckPeriod = 1s;

  explicit ReplicaLink(Settings settings) : settings_(std::move(settings)) {}

  void on(const link::Event& event, Instant now, link::Actions& out);
  void tick(Instant now, link::Actions& out);
  // The new timeout applies at once, the rest from the next connection on.
  void set_settings(Settings settings) { settings_ = std::move(settings); }
  // For TCP. A replica sends nothing during a transfer, so only these probes tell it before the
  // timeout that the primary's machine has gone.
  std::chrono::seconds keep_alive() const {
    return std::max(5s, std::chrono::duration_cast<std::chrono::seconds>(settings_.timeout) / 6);
  }

  Safekeeping& safekeeping() { return safekeeping_; }
  const Safekeeping& safekeeping() const { return safekeeping_; }

  State state() const { return state_; }
  bool wants_lines() const;
  const std::optional<Address>& primary() const { return primary_; }
  const std::optional<Position>& position() const { return position_; }
  const std::string& fault() const { return fault_; }            // empty: none
  bool is_torn() const { return is_torn_; }                      // the data are of no position
  const std::string& load_error() const { return load_error_; }  // of the last snapshot
  // Whether the last failure was a command or a type that Banyan lacks.
  bool lacks_feature() const { return lacks_feature_; }
  // Between MakingRoom and the end of that load. The driver must end it before a promotion.
  bool is_replacing() const { return is_replacing_; }
  const LinkTrouble& trouble() const { return trouble_; }
  bool has_unsynced() const;  // the disk has not reported all that took effect
  Instant last_io() const { return last_io_; }
  std::optional<Instant> down_since() const { return down_since_; }
  std::int64_t snapshot_length() const { return snapshot_length_; }  // -1: not known
  std::int64_t snapshot_received() const { return snapshot_received_; }

 private:
  void handle(const link::TopologyChanged& event, Instant now, link::Actions& out);
  void handle(const link::Connected& event, Instant now, link::Actions& out);
  void handle(const link::ConnectFailed& event, Instant now, link::Actions& out);
  void handle(const link::Closed& event, Instant now, link::Actions& out);
  void handle(const link::ReplyLine& event, Instant now, link::Actions& out);
  void handle(const link::LineTooLong& event, Instant now, link::Actions& out);
  void handle(const link::SnapshotProgress& event, Instant now, link::Actions& out);
  void handle(const link::SnapshotReceived& event, Instant now, link::Actions& out);
  void handle(const link::SnapshotFailed& event, Instant now, link::Actions& out);
  void handle(const link::OldDataDropped& event, Instant now, link::Actions& out);
  void handle(const link::MakingRoom& event, Instant now, link::Actions& out);
  void handle(const link::SnapshotLoaded& event, Instant now, link::Actions& out);
  void handle(const link::StreamBytes& event, Instant now, link::Actions& out);
  void handle(const link::StreamApplied& event, Instant now, link::Actions& out);
  void handle(const link::WriteFailed& event, Instant now, link::Actions& out);
  void handle(const link::StreamFsynced& event, Instant now, link::Actions& out);
  void handle(const link::AckRequested& event, Instant now, link::Actions& out);
  void handle(const link::PrimaryReady& event, Instant now, link::Actions& out);

  void become_primary(link::Actions& out);
  void start_attempt(Instant now, Bytes headline, link::Actions& out);
  void leave(Instant now, link::Actions& out);
  void retry(Instant now, link::Actions& out, Bytes cause = {});
  void retry_later(Instant now, link::Actions& out, bool is_unknown = false, Bytes cause = {});
  void on_ping_reply(const std::string& line, Instant now, link::Actions& out);
  void send_step(State step, Instant now, link::Actions& out) const;
  void take_step(State step, link::Actions& out);
  void on_psync_reply(const std::string& line, Instant now, link::Actions& out);
  bool ends_hand_over(const std::string& line, Instant now, link::Actions& out);
  bool is_outdated(Bytes replid, link::Actions& out) const;
  void on_continue(const std::string& line, Instant now, link::Actions& out);
  void on_full_resync(const std::string& line, Instant now, link::Actions& out);
  bool accepts(const std::vector<Position>& theirs, bool is_ordered, Instant now,
               link::Actions& out);
  void on_snapshot_header(const std::string& line, Instant now, link::Actions& out);
  void begin_snapshot(std::int64_t length, std::string mark, link::Actions& out);
  void begin_streaming(Instant now, link::Actions& out);
  void send_ack(Instant now, link::Actions& out);
  bool has_snapshot() const;
  bool is_silent(Instant now) const { return now - last_io_ > settings_.timeout; }

  Settings settings_;
  Settings session_;  // what this attempt was started with: its replies must be matched to it
  Safekeeping safekeeping_;
  State state_ = State::none;
  std::optional<Address> primary_;
  std::optional<Position> position_, incoming_;  // of our data; of the snapshot under way
  std::optional<std::int64_t> fsynced_;
  LinkTrouble trouble_;
  std::string fault_, load_error_;
  std::string psync_refusal_;  // the reply after which this attempt has sent SYNC
  bool is_torn_ = false, is_replacing_ = false;
  bool lacks_feature_ = false;
  int broken_transfers_ = 0;  // that the primary has ended, since the stream last began
  Duration useless_pause_{};
  Instant last_useless_{};
  bool has_socket_ = false;
  HandOver hand_over_ = HandOver::no;  // never more than `asked`
  std::uint64_t snapshot_number_ = 0;
  std::int64_t snapshot_length_ = 0, snapshot_received_ = 0;
  Instant next_attempt_{}, last_io_{}, last_ack_{};  // a newline counts as one
  std::optional<Instant> down_since_;
};

const char* to_string(ReplicaLink::State state);
// What ROLE says: "connect", "connecting", "handshake", "sync", "connected" (and "none").
const char* role_name(ReplicaLink::State state);

}  // namespace banyan::replication
