// ReplicaLink: the replica's side of replication: connects, does the handshake, resyncs partially
// or takes a full snapshot, follows the stream, and starts again after any failure.
//
//   none --TopologyChanged--> connect --> connecting --> ping_sent --> [auth_sent] --> port_sent
//    --> [ip_sent] --> capa_sent --> [version_sent] --> [compression_sent] --> psync_sent
//   psync_sent --+CONTINUE--> streaming
//   psync_sent --+FULLRESYNC or SYNC--> awaiting_snapshot --> receiving_snapshot
//    --> loading_snapshot --> streaming            any state --failure--> connect
//
// Vocabulary   The *position* is the replication id and offset of this node's data, in any state of
//              the link: PSYNC asks to continue from there. nullopt: no primary knows the data.
// Invariants   The position changes by four events only: StreamApplied (a whole command took
//              effect), SnapshotLoaded (the new data is complete), OldDataDropped, and a change of
//              role. A sync that fails earlier leaves data and position as they were. +CONTINUE may
//              give the position a new id.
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

#include "base/after_step.h"
#include "base/time.h"
#include "protocols/quorum/timing.h"
#include "protocols/replication/handshake.h"
#include "protocols/replication/link_trouble.h"
#include "protocols/replication/safekeeping.h"
#include "protocols/replication/types.h"

namespace banyan::replication {

class ReplicaLink {
 public:
  using State = LinkState;
  using Settings = LinkSettings;
  static constexpr Duration kRetryPause = quorum::kReplicaRetry;
  // Each snapshot costs the primary much. While they are of no use, the pause between them doubles.
  static constexpr Duration kUselessPauseMax = 30s;
  // What Banyan lacks does not go away by itself, so the pauses after that are much longer.
  static constexpr Duration kUnknownPauseMin = 15s, kUnknownPauseMax = 300s;
  static_assert(kRetryPause < kUselessPauseMax && kUselessPauseMax < kUnknownPauseMax,
                "the pauses grow");
  static constexpr Duration kAckPeriod = quorum::kAckPeriod;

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

  const Handshake& handshake() const { return handshake_; }
  State state() const { return state_; }
  bool is_up() const { return state_ == State::streaming; }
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
  class Invariants;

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
  void resume(const std::string& replid, Instant now, link::Actions& out);
  void expect_snapshot(const Handshake::Copy& offer, Instant now, link::Actions& out);
  bool accepts(const Handshake::Copy& offer, Instant now, link::Actions& out);
  void on_snapshot_header(const std::string& line, Instant now, link::Actions& out);
  void begin_snapshot(std::int64_t length, std::string mark, link::Actions& out);
  void begin_streaming(Instant now, link::Actions& out);
  void send_ack(Instant now, link::Actions& out);
  bool has_snapshot() const;
  bool is_silent(Instant now) const { return now - last_io_ > settings_.timeout; }

  Settings settings_;
  Handshake handshake_;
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
  std::uint64_t snapshot_number_ = 0;
  std::int64_t snapshot_length_ = 0, snapshot_received_ = 0;
  Instant next_attempt_{}, last_io_{}, last_ack_{};  // a newline counts as one
  std::optional<Instant> down_since_;
};

// The invariants above, as checks (invariants.cc). The event is null for a tick.
class ReplicaLink::Invariants {
 public:
  Invariants(const ReplicaLink& core, const link::Event* event, Instant now,
             const link::Actions& out)
      : core_(core),
        event_(event),
        now_(now),
        actions_(out),
        position_(core.position_),
        was_replacing_(core.is_replacing_),
        next_attempt_(core.next_attempt_) {}
  void check() const;

 private:
  const ReplicaLink& core_;
  const link::Event* event_;
  Instant now_;
  NewActions<link::Action> actions_;
  std::optional<Position> position_;
  bool was_replacing_;
  Instant next_attempt_;
};

const char* to_string(ReplicaLink::State state);
// What ROLE says: "connect", "connecting", "handshake", "sync", "connected" (and "none").
const char* role_name(ReplicaLink::State state);

}  // namespace banyan::replication
