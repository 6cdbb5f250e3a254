// ReplicaFeed: the primary's side of replication for one attached connection: it answers PSYNC,
// waits for a snapshot, sends it, then sends the stream and keeps the replica's acknowledgements.
//
//   handshake --PSYNC, held--> online
//   handshake --PSYNC or SYNC--> wait_snapshot_start --> wait_snapshot_end
//     file:   --> send_bulk --> online
//     socket: --> rdb_transmitted --first ACK--> online
//   any state --closed, timed out, snapshot failed--> gone
//
// Vocabulary   An *ack* is the offset up to which the replica has applied the stream; an *fsynced*
//              ack, up to which it is on its disk. A replica is *in doubt* from the time another
//              connects with the same name until it acknowledges again: the new one may be the same
//              replica, and the old link dead but not yet detected. (Two replicas behind one
//              address may share a name.)
// Invariants   Between KeepLog (or StartStream) and the end, the log keeps every byte that this
//              replica has not been sent. No ack exceeds the log's end; acks never decrease. After
//              PSYNC, nothing but the protocol's own lines is ever written to the replica.
// Threads      None. Owned by one thread.
// Failure      None of its own. Invalid input of a replica can at worst end its own connection.
//
// The driver   carries out the actions in order; after Disconnect it reports nothing more. It
//              passes RequestSnapshot on to the SnapshotPlan, and tells the feeds the result.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/after_step.h"
#include "base/time.h"
#include "protocols/quorum/timing.h"
#include "protocols/replication/psync.h"
#include "protocols/replication/replconf.h"
#include "protocols/replication/types.h"

namespace banyan::replication {

enum class SnapshotTarget : std::uint8_t { file, socket };

namespace feed {
// ---- Events.
struct ReplConf {
  std::vector<std::string> words;  // after REPLCONF
  std::int64_t log_offset = 0;     // our log's end
};
// Why replicas cannot be served now; `no`: they can.
enum class Refusal : std::uint8_t {
  no,
  not_connected_to_primary,
  failing_over,
  behind,
  unconfirmed
};
struct Psync {
  PsyncRequest request;
  Verdict verdict;
  Refusal refusal = Refusal::no;
  // For a replica that has told its own history: ours, and whether a person has chosen our data.
  quorum::History history{};
  bool is_ordered = false;
};
struct Sync {
  Refusal refusal = Refusal::no;
};
struct SnapshotStarted {  // a cut was made for us, or one under way was joined
  Position cut;
  SnapshotTarget target = SnapshotTarget::file;
  std::string mark;        // of a socket's payload
  bool is_shared = false;  // others take it, too
};
struct SnapshotFileReady {
  std::int64_t bytes = 0;
};
// The socket accepted bytes of the snapshot; `is_stuck`: not all that we had.
struct SnapshotBytesSent {
  std::int64_t bytes = 0;
  bool is_stuck = false;
};
struct SnapshotSent {};  // to the last byte
// What comes next for the replica, the snapshot or the stream, has such keys.
struct ExtensionFound {
  Extension extension{};
  bool is_logged = false;  // that this replica cannot hold them has just been said
};
struct SnapshotFailed {};
struct Newline {};            // the replica is alive, but busy loading
struct SameNameConnected {};  // a replica with the same name on another link
struct Closed {};
using Event =
    std::variant<ReplConf, Psync, Sync, SnapshotStarted, SnapshotFileReady, SnapshotBytesSent,
                 SnapshotSent, ExtensionFound, SnapshotFailed, Newline, SameNameConnected, Closed>;

// ---- Actions.
struct SendLine {
  std::string text;  // "\r\n" follows
};
struct SendNewline {};
struct RequestSnapshot {};
struct KeepLog {
  std::int64_t from = 0;  // the number of the first byte to keep
};
struct SendSnapshotFile {};
struct StartStream {
  std::int64_t from = 0;
};
struct Disconnect {
  std::string reason;
};
enum class Counter : std::uint8_t { sync_full, sync_partial_ok, sync_partial_err };
struct Count {  // a line of INFO stats
  Counter counter = Counter::sync_full;
};
struct AcksMoved {};       // WAIT and quorum replies may be due; also for the first ACK, and doubt
struct PassAckRequest {};  // REPLCONF GETACK from a client: acknowledge to our own primary
using Action =
    std::variant<LogLine, SendLine, SendNewline, RequestSnapshot, KeepLog, SendSnapshotFile,
                 StartStream, Disconnect, Count, AcksMoved, PassAckRequest>;
using Actions = std::vector<Action>;
}  // namespace feed

class ReplicaFeed {
 public:
  enum class State : std::uint8_t {
    handshake,
    wait_snapshot_start,
    wait_snapshot_end,
    send_bulk,
    rdb_transmitted,
    online,
    gone,
  };
  static constexpr Duration kKeepAlivePeriod = quorum::kAckPeriod;
  static constexpr Duration kDoubtMax = 10s;  // then it is cut off
  static_assert(kDoubtMax > 2 * quorum::kAckPeriod, "a live replica must be able to end the doubt");

  explicit ReplicaFeed(std::string peer_ip) : peer_ip_(std::move(peer_ip)) {}

  void on(const feed::Event& event, Instant now, feed::Actions& out);
  void tick(Instant now, Duration timeout, feed::Actions& out);

  State state() const { return state_; }
  bool was_admitted() const { return was_admitted_; }  // its PSYNC or SYNC was not refused
  const ReplicaProfile& profile() const { return profile_; }
  const std::string& ip() const {
    return profile_.ip_address.empty() ? peer_ip_ : profile_.ip_address;
  }
  std::int64_t acked() const { return acked_; }
  std::int64_t fsynced() const { return fsynced_; }
  Duration lag(Instant now) const { return now - ack_time_; }
  // In doubt: its acknowledgements do not count.
  bool is_in_doubt() const { return in_doubt_; }
  // A replica without a port is a tool.
  bool is_server() const { return profile_.listening_port != 0; }
  // Whether it has what it has acknowledged.
  bool has_copy() const { return state_ == State::online && has_acked_ && !in_doubt_; }
  bool never_leads() const { return never_leads_; }
  bool is_indexing() const { return is_indexing_; }
  // Whether a failover could promote it with that copy.
  bool could_lead() const { return is_server() && has_copy() && !never_leads_; }
  // "10.0.0.7:6379", as log lines name it.
  std::string name() const;
  bool has_same_name_as(const ReplicaFeed& other) const;

 private:
  class Invariants;

  void handle(const feed::ReplConf& event, Instant now, feed::Actions& out);
  void handle(const feed::Psync& event, Instant now, feed::Actions& out);
  void handle(const feed::Sync& event, Instant now, feed::Actions& out);
  void handle(const feed::SnapshotStarted& event, Instant now, feed::Actions& out);
  void handle(const feed::SnapshotFileReady& event, Instant now, feed::Actions& out);
  void handle(const feed::SnapshotBytesSent& event, Instant now, feed::Actions& out);
  void handle(const feed::SnapshotSent& event, Instant now, feed::Actions& out);
  void handle(const feed::ExtensionFound& event, Instant now, feed::Actions& out);
  void handle(const feed::SnapshotFailed& event, Instant now, feed::Actions& out);
  void handle(const feed::Newline& event, Instant now, feed::Actions& out);
  void handle(const feed::SameNameConnected& event, Instant now, feed::Actions& out);
  void handle(const feed::Closed& event, Instant now, feed::Actions& out);

  bool refuse(feed::Refusal refusal, feed::Actions& out) const;
  void continue_stream(const feed::Psync& event, Instant now, feed::Actions& out);
  void want_snapshot(Instant now, feed::Actions& out);
  void on_ack(const Ack& ack, std::int64_t log_offset, Instant now, feed::Actions& out);
  void start_stream(Instant now, feed::Actions& out);
  void drop(std::string reason, feed::Actions& out);
  Duration patience(Duration timeout) const;

  std::string peer_ip_;
  ReplicaProfile profile_;
  State state_ = State::handshake;
  SnapshotTarget target_ = SnapshotTarget::file;
  bool shares_snapshot_ = false;
  bool was_admitted_ = false;
  bool in_doubt_ = false;
  bool is_pre_psync_ = false;  // came with SYNC: knows no offsets, will never acknowledge
  std::string past_;           // for +FULLRESYNC: where our earlier histories ended
  std::int64_t stream_from_ = 0;
  std::int64_t acked_ = 0;
  bool has_acked_ = false;
  bool never_leads_ = false, is_indexing_ = false;
  std::int64_t fsynced_ = 0;
  Instant ack_time_{};
  Instant keep_alive_time_{};
  std::optional<Instant> stuck_since_;
};

// The invariants above, as checks (invariants.cc).
class ReplicaFeed::Invariants {
 public:
  Invariants(const ReplicaFeed& core, const feed::Event& event, const feed::Actions& out)
      : core_(core),
        event_(event),
        actions_(out),
        state_(core.state_),
        acked_(core.acked_),
        fsynced_(core.fsynced_) {}
  void check() const;

 private:
  const ReplicaFeed& core_;
  const feed::Event& event_;
  NewActions<feed::Action> actions_;
  State state_;
  std::int64_t acked_, fsynced_;
};

const char* to_string(ReplicaFeed::State state);
// INFO's words: "wait_bgsave", "send_bulk", "online"; empty for a connection that is no replica.
const char* info_name(ReplicaFeed::State state);

}  // namespace banyan::replication
