#include "protocols/replication/replica_link.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace banyan::replication {

using namespace link;
using State = LinkState;

namespace {
void say_loading(Actions& out) {
  say(Level::notice, "Loading DB in memory from the primary's snapshot.", out);
}
}  // namespace

bool ReplicaLink::wants_lines() const {
  switch (state_) {
    case State::ping_sent:
    case State::auth_sent:
    case State::port_sent:
    case State::ip_sent:
    case State::capa_sent:
    case State::version_sent:
    case State::compression_sent:
    case State::psync_sent:
    case State::awaiting_snapshot:
      return true;
    case State::none:
    case State::connect:
    case State::connecting:
    case State::receiving_snapshot:
    case State::loading_snapshot:
    case State::streaming:
      return false;
  }
  return false;
}

bool ReplicaLink::has_snapshot() const {
  return state_ == State::receiving_snapshot || state_ == State::loading_snapshot;
}

void ReplicaLink::on(const Event& event, Instant now, Actions& out) {
  const AfterStep<Invariants> checked(*this, &event, now, out);
  std::visit([&](const auto& e) { handle(e, now, out); }, event);
}

void ReplicaLink::tick(Instant now, Actions& out) {
  const AfterStep<Invariants> checked(*this, nullptr, now, out);
  switch (state_) {
    case State::none:
      return;
    case State::connect:
      if (now >= next_attempt_) start_attempt(now, "Connecting to the primary {}:{}.", out);
      return;
    case State::connecting:
    case State::ping_sent:
    case State::auth_sent:
    case State::port_sent:
    case State::ip_sent:
    case State::capa_sent:
    case State::version_sent:
    case State::compression_sent:
    case State::psync_sent:
      if (!is_silent(now)) return;
      say(Level::warning,
          fmt::format("The primary {} did not complete the handshake within repl-timeout. Check "
                      "its address and the network.",
                      host_and_port(*primary_)),
          out);
      return retry(now, out);
    case State::awaiting_snapshot:
    case State::receiving_snapshot:
      if (!is_silent(now)) return;
      say(Level::warning,
          fmt::format("The primary {} has sent no part of its snapshot within repl-timeout. If "
                      "this recurs, check the network or raise repl-timeout.",
                      host_and_port(*primary_)),
          out);
      return retry(now, out);
    case State::loading_snapshot:
      // Loading may take any length of time; meanwhile the primary must not time out.
      if (!has_socket_ || now - last_ack_ < kAckPeriod) return;
      last_ack_ = now;
      out.emplace_back(SendNewline{});
      return;
    case State::streaming:
      if (is_silent(now)) {
        say(Level::warning,
            fmt::format("The primary {} has sent nothing within repl-timeout. Check that server "
                        "and the network.",
                        host_and_port(*primary_)),
            out);
        return retry(now, out);
      }
      if (now - last_ack_ >= kAckPeriod) send_ack(now, out);
      return;
  }
}

// ---- Roles.

void ReplicaLink::handle(const TopologyChanged& event, Instant now, Actions& out) {
  if (!event.primary) return become_primary(out);
  if (primary_ == event.primary) {
    return say(
        Level::notice,
        fmt::format("REPLICAOF changes nothing, because this server is already a replica of {}.",
                    host_and_port(*primary_)),
        out);
  }
  if (state_ == State::none) {
    position_ = event.own;
    fsynced_.reset();
    down_since_ = now;
    if (position_ && position_->offset > 0) {
      say(Level::notice,
          "This server keeps its replication position, and will ask its new primary to resume from "
          "there.",
          out);
    }
  } else if (is_replacing_) {
    if (std::exchange(has_socket_, false)) out.emplace_back(Disconnect{});
  } else {
    leave(now, out);
  }
  primary_ = event.primary;
  trouble_.clear();
  broken_transfers_ = 0;
  if (std::exchange(lacks_feature_, false)) useless_pause_ = {};
  handshake_.set_hands_over(event.hands_over);
  if (!is_replacing_) start_attempt(now, "Connecting to the primary {}:{}.", out);
}

void ReplicaLink::become_primary(Actions& out) {
  if (state_ == State::none) return;
  handshake_.set_hands_over(false);
  leave(last_io_, out);
  if (position_)
    say(Level::notice,
        fmt::format("Replication ends at offset {}, because this server becomes a primary.",
                    position_->offset),
        out);
  out.emplace_back(BecomePrimary{is_torn_ ? std::nullopt : position_});
  fault_.clear();
  load_error_.clear();
  is_torn_ = false;
  state_ = State::none;
  primary_.reset();
  position_.reset();
  fsynced_.reset();
  down_since_.reset();
}

// ---- Attempts.

void ReplicaLink::start_attempt(Instant now, Bytes headline, Actions& out) {
  handshake_.prepare(settings_);
  state_ = State::connecting;
  has_socket_ = true;
  last_io_ = now;
  next_attempt_ = now + kRetryPause;
  say(Level::notice, fmt::format(fmt::runtime(headline), primary_->host, primary_->port), out);
  out.emplace_back(Connect{*primary_});
}

// Aborts what is in progress; the data and their position stay.
void ReplicaLink::leave(Instant now, Actions& out) {
  if (has_snapshot()) out.emplace_back(AbortSnapshot{snapshot_number_});
  if (std::exchange(is_replacing_, false)) {
    position_.reset();
    fault_ = "the snapshot for which it had freed its data";
  }
  if (has_socket_) out.emplace_back(Disconnect{});
  has_socket_ = false;
  if (state_ == State::psync_sent) handshake_.on_unanswered();
  if (state_ == State::streaming) {
    say(Level::notice,
        fmt::format("The replication link to the primary {} is closed.", host_and_port(*primary_)),
        out);
    if (position_)
      say(Level::notice,
          fmt::format("This server has applied the replication stream up to offset {}.",
                      position_->offset),
          out);
    down_since_ = now;
  }
  state_ = State::connect;
}

// Retries at once if the last attempt is old enough, because the primary may trim its backlog
// meanwhile; otherwise tick() does it later.
void ReplicaLink::retry(Instant now, Actions& out, Bytes cause) {
  const bool was_streaming = state_ == State::streaming;
  // The callers log the failure last.
  const auto* const line = out.empty() ? nullptr : std::get_if<LogLine>(&out.back());
  const bool is_of_snapshot = has_snapshot() || (state_ == State::awaiting_snapshot && incoming_);
  trouble_.set(line ? Bytes(line->text) : Bytes(), cause, is_of_snapshot || !fault_.empty(), now);
  leave(now, out);
  if (now < next_attempt_) return;
  start_attempt(now,
                was_streaming ? "Reconnecting to the primary {}:{}."
                              : "Retrying the connection to the primary {}:{}.",
                out);
}

// After a snapshot or a stream that this node could not use.
void ReplicaLink::retry_later(Instant now, Actions& out, bool is_unknown, Bytes cause) {
  const Duration most = is_unknown ? kUnknownPauseMax : kUselessPauseMax;
  if (now - std::exchange(last_useless_, now) > 4 * most) useless_pause_ = {};
  const Duration pause = std::min(useless_pause_, most);
  next_attempt_ = std::max(next_attempt_, now + pause);
  useless_pause_ = std::clamp(2 * pause, is_unknown ? kUnknownPauseMin : kRetryPause, most);
  lacks_feature_ = is_unknown;
  retry(now, out, cause);
  if (is_unknown && pause > 0s)
    say(Level::warning,
        fmt::format("The primary uses a command or a type that Banyan lacks, so this replica waits "
                    "{} seconds before it asks for another copy. REPLICAOF {} {} ends the wait.",
                    pause / 1s, primary_->host, primary_->port),
        out);
}

void ReplicaLink::handle(const Connected&, Instant now, Actions& out) {
  if (state_ != State::connecting) return;  // of a link we gave up
  last_io_ = now;
  say(Level::notice,
      fmt::format("Connected to the primary {}; starting the handshake.", host_and_port(*primary_)),
      out);
  state_ = State::ping_sent;
  handshake_.begin(out);
}

void ReplicaLink::handle(const ConnectFailed& event, Instant now, Actions& out) {
  if (state_ != State::connecting) return;
  has_socket_ = false;
  say(Level::warning,
      fmt::format("Cannot connect to the primary {}: {}", host_and_port(*primary_),
                  printable(event.error)),
      out);
  retry(now, out, event.error);
}

void ReplicaLink::handle(const Closed& event, Instant now, Actions& out) {
  if (!has_socket_) return;  // of a link we gave up
  has_socket_ = false;
  std::string why = event.error.empty() ? "connection lost" : printable(event.error);
  if (state_ == State::ping_sent) why = closed_before_reply(why);
  switch (state_) {
    case State::none:
    case State::connect:
      return;
    case State::connecting:
      say(Level::warning,
          fmt::format("Cannot connect to the primary {}: {}", host_and_port(*primary_), why), out);
      break;
    case State::ping_sent:
    case State::auth_sent:
    case State::port_sent:
    case State::ip_sent:
    case State::capa_sent:
    case State::version_sent:
    case State::compression_sent:
      say(Level::warning,
          fmt::format("The connection to the primary {} broke during the handshake: {}",
                      host_and_port(*primary_), why),
          out);
      break;
    case State::psync_sent:
      say(Level::warning,
          fmt::format("The connection to the primary {} broke before it replied to PSYNC: {}",
                      host_and_port(*primary_), why),
          out);
      break;
    case State::awaiting_snapshot:
      say(Level::warning,
          fmt::format("The connection to the primary {} broke before its snapshot began: {}",
                      host_and_port(*primary_), why),
          out);
      break;
    case State::receiving_snapshot:
      say(Level::warning,
          fmt::format(
              "The connection to the primary {} broke during the transfer of its snapshot: {}",
              host_and_port(*primary_), why),
          out);
      // Valkey ends a transfer at a key that the replica's version could not read.
      if (event.error.empty() && ++broken_transfers_ >= 3) return retry_later(now, out, false, why);
      break;
    case State::loading_snapshot:
      // The snapshot is complete: finish loading it, then continue from its position. Starting
      // again could repeat the transfer for ever if loading is slow and the primary's timeout
      // short.
      return say(Level::notice,
                 fmt::format("The connection to the primary {} broke while its snapshot was being "
                             "loaded; loading continues: {}",
                             host_and_port(*primary_), why),
                 out);
    case State::streaming:
      break;
  }
  retry(now, out, why);
}

// ---- Snapshots.

void ReplicaLink::begin_snapshot(std::int64_t length, std::string mark, Actions& out) {
  const char* where =
      handshake_.session().load_from_socket ? "loading it as it arrives" : "storing it on disk";
  say(Level::notice,
      mark.empty()
          ? fmt::format("Receiving a snapshot of {} bytes from the primary, and {}.", length, where)
          : fmt::format("Receiving a streamed snapshot from the primary, and {}.", where),
      out);
  // A snapshot from a socket is loaded while it arrives.
  if (handshake_.session().load_from_socket) say_loading(out);
  trouble_.on_accepted();
  ++snapshot_number_;
  snapshot_length_ = mark.empty() ? length : -1;
  snapshot_received_ = 0;
  state_ = State::receiving_snapshot;
  out.emplace_back(BeginSnapshot{snapshot_number_, incoming_, length, std::move(mark)});
}

void ReplicaLink::handle(const SnapshotProgress& event, Instant now, Actions&) {
  if (state_ != State::receiving_snapshot) return;
  snapshot_received_ += event.bytes;
  last_io_ = now;
}

void ReplicaLink::handle(const SnapshotReceived& event, Instant now, Actions& out) {
  if (state_ != State::receiving_snapshot || event.number != snapshot_number_) return;
  state_ = State::loading_snapshot;
  last_io_ = last_ack_ = now;
  if (!handshake_.session().load_from_socket) say_loading(out);
  out.emplace_back(LoadSnapshot{snapshot_number_});
}

void ReplicaLink::handle(const SnapshotFailed& event, Instant now, Actions& out) {
  if (!has_snapshot() || event.number != snapshot_number_) return;
  say(Level::warning,
      fmt::format("Cannot {} the snapshot of the primary {}: {}",
                  event.is_unknown ? "load" : "store", host_and_port(*primary_),
                  printable(event.error)),
      out);
  load_error_ = printable(event.error);
  retry_later(now, out, event.is_unknown);
}

void ReplicaLink::handle(const OldDataDropped&, Instant now, Actions& out) {
  if (state_ == State::none) return;
  position_.reset();
  say(Level::notice, "Discarding the old data to make way for the primary's snapshot.", out);
  // The stream belongs to data that are gone.
  if (state_ == State::streaming) retry(now, out);
}

void ReplicaLink::handle(const MakingRoom& event, Instant, Actions& out) {
  if (state_ != State::loading_snapshot || event.number != snapshot_number_) return;
  is_replacing_ = is_torn_ = true;
  say(Level::notice, "The snapshot is intact, so the old data are freed to make room for it.", out);
}

void ReplicaLink::handle(const SnapshotLoaded& event, Instant now, Actions& out) {
  if (state_ != State::loading_snapshot || event.number != snapshot_number_) return;
  if (!event.error.empty()) {
    say(Level::warning,
        fmt::format(
            "Cannot load the snapshot of the primary {} from {}: {}", host_and_port(*primary_),
            handshake_.session().load_from_socket ? "socket" : "disk", printable(event.error)),
        out);
    load_error_ = printable(event.error);
    return retry_later(now, out);
  }
  fault_.clear();
  is_torn_ = is_replacing_ = false;
  if (position_)
    say(Level::verbose, "The snapshot replaces the previous replication position.", out);
  position_ = incoming_;
  fsynced_.reset();  // it counted bytes of the other history
  out.emplace_back(AdoptSnapshot{position_});
  say(Level::notice,
      fmt::format(
          "Finished with success: the full synchronisation with the primary {} is complete.",
          host_and_port(*primary_)),
      out);
  if (has_socket_) return begin_streaming(now, out);
  state_ = State::connect;
  say(Level::notice,
      fmt::format("The connection to the primary {} broke while its snapshot was being loaded.",
                  host_and_port(*primary_)),
      out);
  retry(now, out);
}

// ---- The stream.

void ReplicaLink::begin_streaming(Instant now, Actions& out) {
  state_ = State::streaming;
  last_io_ = now;
  down_since_.reset();
  lacks_feature_ = false;
  broken_transfers_ = 0;
  safekeeping_.on_in_step();
  trouble_.clear();
  load_error_.clear();
  out.emplace_back(ResumeStream{position_});
  send_ack(now, out);  // after a diskless transfer, the primary waits for it
}

// Acknowledge only commands that took effect, not received bytes: a replica that is promoted must
// have what it acknowledged. A primary without offsets (SYNC) expects no acknowledgement.
void ReplicaLink::send_ack(Instant now, Actions& out) {
  last_ack_ = now;
  if (!position_) return;
  SendAck ack{position_->offset, fsynced_};
  if (settings_.acks_disk) ack.offset = std::min(ack.offset, fsynced_.value_or(0));
  if (ack.fsynced) ack.fsynced = std::min(*ack.fsynced, ack.offset);
  out.emplace_back(ack);
}

void ReplicaLink::handle(const StreamBytes&, Instant now, Actions&) {
  if (state_ == State::streaming) last_io_ = now;
}

void ReplicaLink::handle(const StreamApplied& event, Instant now, Actions& out) {
  if (!position_ || event.offset <= position_->offset) return;
  position_->offset = event.offset;
  // A late report about the data is still true. But if PSYNC has already asked for an earlier
  // offset, the primary would send commands again that have taken effect.
  if (state_ == State::psync_sent) retry(now, out);
  if (state_ == State::streaming && settings_.acks_at_once && !settings_.acks_disk)
    send_ack(now, out);
}

void ReplicaLink::handle(const WriteFailed& event, Instant now, Actions& out) {
  if (state_ != State::streaming) return;
  fault_ = printable(event.what);
  is_torn_ = event.is_torn;
  say(Level::warning,
      fmt::format("This replica cannot apply a write of its primary, {}. It does not count as a "
                  "copy, and is not promoted, until it has loaded a new snapshot.",
                  fault_),
      out);
  retry_later(now, out, event.is_unknown);
}

void ReplicaLink::handle(const StreamFsynced& event, Instant now, Actions& out) {
  if (state_ != State::streaming || event.offset <= fsynced_.value_or(-1)) return;
  fsynced_ = event.offset;
  if (settings_.acks_at_once && settings_.acks_disk) send_ack(now, out);
}

bool ReplicaLink::has_unsynced() const {
  return state_ == State::streaming && position_ && fsynced_.value_or(-1) < position_->offset;
}

void ReplicaLink::handle(const PrimaryReady&, Instant now, Actions& out) {
  if (state_ == State::connect) return start_attempt(now, "Connecting to the primary {}:{}.", out);
  next_attempt_ = now;  // a refusal from before may be on its way
}

void ReplicaLink::handle(const AckRequested&, Instant now, Actions& out) {
  if (state_ == State::streaming) send_ack(now, out);
}

}  // namespace banyan::replication
