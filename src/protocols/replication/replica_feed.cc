#include "protocols/replication/replica_feed.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/amounts.h"
#include "base/too_old.h"

namespace banyan::replication {

using namespace feed;
using State = ReplicaFeed::State;

namespace {
void say(Level level, std::string text, Actions& out) {
  out.emplace_back(LogLine{level, std::move(text)});
}
}  // namespace

const char* to_string(State state) {
  switch (state) {
    case State::handshake:
      return "handshake";
    case State::wait_snapshot_start:
      return "wait_snapshot_start";
    case State::wait_snapshot_end:
      return "wait_snapshot_end";
    case State::send_bulk:
      return "send_bulk";
    case State::rdb_transmitted:
      return "rdb_transmitted";
    case State::online:
      return "online";
    case State::gone:
      return "gone";
  }
  return "unknown";
}

const char* info_name(State state) {
  switch (state) {
    case State::wait_snapshot_start:
    case State::wait_snapshot_end:
      return "wait_bgsave";
    case State::send_bulk:
      return "send_bulk";
    case State::rdb_transmitted:
    case State::online:
      return "online";
    case State::handshake:
    case State::gone:
      return "";
  }
  return "";
}

std::string ReplicaFeed::name() const {
  return profile_.listening_port != 0 ? format_address(ip(), profile_.listening_port)
                                      : ip() + ":<unknown-replica-port>";
}

bool ReplicaFeed::has_same_name_as(const ReplicaFeed& other) const {
  return profile_.listening_port != 0 && name() == other.name();
}

void ReplicaFeed::on(const Event& event, Instant now, Actions& out) {
  const AfterStep<Invariants> checked(*this, event, out);
  if (state_ == State::gone) return;  // what a connection that we cut still had to say
  std::visit([&](const auto& e) { handle(e, now, out); }, event);
}

// How long the replica may read nothing or send nothing.
Duration ReplicaFeed::patience(Duration timeout) const {
  if (in_doubt_) return std::min(timeout, kDoubtMax);
  // The other replicas of the shared snapshot get nothing while they wait for this one: it must be
  // dropped before they time out.
  const bool holds_up_others = shares_snapshot_ && state_ == State::wait_snapshot_end;
  return holds_up_others ? timeout / 2 : timeout;
}

void ReplicaFeed::tick(Instant now, Duration timeout, Actions& out) {
  const bool is_stuck = stuck_since_ && now - *stuck_since_ > patience(timeout);
  switch (state_) {
    case State::handshake:
    case State::gone:
      return;
    case State::wait_snapshot_end:
      if (target_ == SnapshotTarget::socket) {
        // A replica that reads nothing would block the walk for all others.
        if (is_stuck) break;
        return;
      }
      [[fallthrough]];
    case State::wait_snapshot_start:
      if (now - keep_alive_time_ < kKeepAlivePeriod) return;
      keep_alive_time_ = now;
      out.emplace_back(SendNewline{});
      return;
    case State::send_bulk:
      if (is_stuck) break;
      return;
    case State::rdb_transmitted:
    case State::online:
      if (is_pre_psync_ || now - ack_time_ <= patience(timeout)) return;
      say(Level::warning,
          fmt::format(
              "Disconnecting replica {}, which has sent no acknowledgement within repl-timeout.",
              name()),
          out);
      return drop("timed out", out);
  }
  say(Level::warning,
      fmt::format("Disconnecting replica {}, whose full synchronisation has made no progress "
                  "within repl-timeout.",
                  name()),
      out);
  drop("timed out", out);
}

void ReplicaFeed::drop(std::string reason, Actions& out) {
  state_ = State::gone;
  out.emplace_back(Disconnect{std::move(reason)});
}

// ---- REPLCONF.

void ReplicaFeed::handle(const ReplConf& event, Instant now, Actions& out) {
  // After PSYNC, the options of a replica are fixed: if it changed from rdb-only to following
  // during the snapshot, the log would not have kept the stream for it. Also, it would read a reply
  // as a part of the data.
  const bool may_reply = state_ == State::handshake;
  const bool announces_documents = std::ranges::count(event.words, kDocuments) > 0;
  ReplicaProfile later_words = profile_;
  auto outcome = apply_replconf(event.words, may_reply ? profile_ : later_words);
  if (!outcome && may_reply) {
    out.emplace_back(SendLine{"-" + outcome.error().reply_line()});
    return;
  }
  if (!outcome) {
    say(Level::warning,
        fmt::format("Replica {} sent an invalid REPLCONF: {}", name(), outcome.error().describe()),
        out);
    return drop("invalid REPLCONF", out);
  }
  switch (outcome->kind) {
    case ReplConfOutcome::Kind::ok:
      if (may_reply)
        out.emplace_back(SendLine{std::string(announces_documents ? kDocumentsConfirmed : "+OK")});
      return;
    case ReplConfOutcome::Kind::ack:
      return on_ack(outcome->ack, event.log_offset, now, out);
    case ReplConfOutcome::Kind::get_ack:
      out.emplace_back(PassAckRequest{});
      return;
    case ReplConfOutcome::Kind::nothing:
      return;
  }
}

void ReplicaFeed::on_ack(const Ack& ack, std::int64_t log_offset, Instant now, Actions& out) {
  if (state_ == State::handshake) return;  // not (yet) a replica
  ack_time_ = now;
  if (state_ == State::rdb_transmitted) start_stream(now, out);
  never_leads_ = ack.never_leads;
  is_indexing_ = ack.is_indexing;
  if (state_ != State::online) return;
  // No replica can have applied what was not written yet. If we believed it, WAIT would count
  // copies that do not exist.
  if (ack.offset > log_offset) {
    say(Level::warning,
        fmt::format("Disconnecting replica {}, which acknowledged offset {} although the "
                    "replication stream ends at {}.",
                    name(), ack.offset, log_offset),
        out);
    return drop("it acknowledged an offset that does not exist", out);
  }
  const std::int64_t fsynced = std::min(ack.fsynced.value_or(0), ack.offset);
  const bool is_counted = has_acked_ && !in_doubt_;
  has_acked_ = true;
  in_doubt_ = false;
  if (ack.offset <= acked_ && fsynced <= fsynced_ && is_counted) return;
  acked_ = std::max(acked_, ack.offset);
  fsynced_ = std::max(fsynced_, fsynced);
  out.emplace_back(AcksMoved{});
}

void ReplicaFeed::handle(const Newline&, Instant now, Actions&) { ack_time_ = now; }

void ReplicaFeed::handle(const SameNameConnected&, Instant, Actions& out) {
  in_doubt_ = true;
  if (has_acked_) out.emplace_back(AcksMoved{});
}

// ---- PSYNC and SYNC.

bool ReplicaFeed::refuse(Refusal refusal, Actions& out) const {
  if (refusal == Refusal::not_connected_to_primary) {
    out.emplace_back(SendLine{"-NOMASTERLINK Can't SYNC while not connected with my master"});
  } else if (refusal == Refusal::failing_over) {
    out.emplace_back(SendLine{"-NOMASTERLINK Can't SYNC while failing over"});
  } else if (refusal == Refusal::unconfirmed) {
    out.emplace_back(
        SendLine{"-NOMASTERLINK This server is still checking whether it is the primary"});
  } else if (refusal == Refusal::behind) {
    out.emplace_back(
        SendLine{"-NOMASTERLINK This server does not yet have all the writes of its replica"});
  } else if (profile_.filter.is_filtered() && !profile_.capa_eof) {
    // A filtered snapshot must never replace the dump file, so it is sent through a socket only.
    out.emplace_back(SendLine{"-ERR Filtered replica requires EOF capability"});
  } else {
    return false;
  }
  return true;
}

void ReplicaFeed::handle(const Psync& event, Instant now, Actions& out) {
  if (state_ != State::handshake) return;  // a replica already: a reply would corrupt its stream
  if (refuse(event.refusal, out)) return;
  was_admitted_ = true;
  say(Level::notice,
      fmt::format("Replica {} has connected and requests the replication stream.", name()), out);
  if (event.verdict.answer == Continuation::yes) return continue_stream(event, now, out);
  say(Level::notice, explain(event.verdict, event.request, name()), out);
  if (event.verdict.answer == Continuation::not_held &&
      event.request.first_wanted > event.verdict.window.next) {
    say(Level::warning,
        fmt::format("Replica {} requests an offset beyond the end of this server's replication "
                    "stream, so it has writes that this server lacks.",
                    name()),
        out);
  }
  if (event.verdict.answer != Continuation::full_wanted)
    out.emplace_back(Count{Counter::sync_partial_err});
  const LogWindow& window = event.verdict.window;
  if (profile_.capa_history && window.second_next > 0)
    past_ = fmt::format(" {} {}", window.second_replid, window.second_next - 1);
  if (profile_.history) {
    // A line has room for few of them, and the replica needs only the latest that it knows.
    const auto& line = event.history.line;
    const auto shared = std::find_if(line.rbegin(), line.rend(), [&](const Position& end) {
      const quorum::History& theirs = *profile_.history;
      return theirs.has_followed(end.replid) ||
             (theirs.last_write && theirs.last_write->replid == end.replid);
    });
    if (shared != line.rend() && shared != line.rbegin())
      past_ += fmt::format(" {} {}", shared->replid, shared->offset);
    if (event.is_ordered) past_ += " ordered";
  }
  want_snapshot(now, out);
}

void ReplicaFeed::handle(const Sync& event, Instant now, Actions& out) {
  if (state_ != State::handshake) return;
  if (refuse(event.refusal, out)) return;
  was_admitted_ = true;
  say(Level::notice,
      fmt::format("Replica {} has connected and requests the replication stream.", name()), out);
  is_pre_psync_ = true;
  want_snapshot(now, out);
}

void ReplicaFeed::continue_stream(const Psync& event, Instant now, Actions& out) {
  const LogWindow& window = event.verdict.window;
  stream_from_ = event.request.first_wanted;
  out.emplace_back(KeepLog{stream_from_});
  out.emplace_back(SendLine{profile_.capa_psync2 ? "+CONTINUE " + window.replid : "+CONTINUE"});
  say(Level::notice,
      fmt::format("Replica {} resumes with a partial synchronisation: {} of the backlog will "
                  "follow, from offset {}.",
                  name(), counted(window.next - stream_from_, "byte"), stream_from_),
      out);
  out.emplace_back(Count{Counter::sync_partial_ok});
  start_stream(now, out);
}

void ReplicaFeed::want_snapshot(Instant now, Actions& out) {
  state_ = State::wait_snapshot_start;
  keep_alive_time_ = ack_time_ = now;
  out.emplace_back(Count{Counter::sync_full});
  out.emplace_back(RequestSnapshot{});
}

// ---- The snapshot.

void ReplicaFeed::handle(const SnapshotStarted& event, Instant now, Actions& out) {
  if (state_ != State::wait_snapshot_start) return;
  state_ = State::wait_snapshot_end;
  target_ = event.target;
  shares_snapshot_ = event.is_shared;
  keep_alive_time_ = now;
  stream_from_ = event.cut.offset + 1;
  if (!profile_.rdb_only) out.emplace_back(KeepLog{stream_from_});
  if (!is_pre_psync_) {
    out.emplace_back(
        SendLine{fmt::format("+FULLRESYNC {} {}{}", event.cut.replid, event.cut.offset, past_)});
  }
  if (target_ == SnapshotTarget::socket) out.emplace_back(SendLine{"$EOF:" + event.mark});
}

void ReplicaFeed::handle(const SnapshotFileReady& event, Instant, Actions& out) {
  if (state_ != State::wait_snapshot_end || target_ != SnapshotTarget::file) return;
  state_ = State::send_bulk;
  out.emplace_back(SendLine{fmt::format("${}", event.bytes)});
  out.emplace_back(SendSnapshotFile{});
}

void ReplicaFeed::handle(const SnapshotBytesSent& event, Instant now, Actions&) {
  if (!event.is_stuck) {
    stuck_since_.reset();
  } else if (event.bytes > 0 || !stuck_since_) {
    stuck_since_ = now;
  }
}

void ReplicaFeed::handle(const SnapshotSent&, Instant now, Actions& out) {
  const bool is_socket = state_ == State::wait_snapshot_end && target_ == SnapshotTarget::socket;
  if (!is_socket && state_ != State::send_bulk) return;
  stuck_since_.reset();
  ack_time_ = now;  // it had no occasion to acknowledge
  if (is_socket) {
    say(Level::notice,
        fmt::format("The snapshot has been streamed to replica {}. The writes follow when it has "
                    "acknowledged the snapshot.",
                    name()),
        out);
  }
  if (profile_.rdb_only) {
    say(Level::notice,
        fmt::format(
            "Closing the connection to {}, which requested only a snapshot and has received it.",
            name()),
        out);
    return drop("it requested only a snapshot and has received it", out);
  }
  say(Level::notice,
      fmt::format("Replica {} has received the whole snapshot and is now online.", name()), out);
  // A mark ends the payload on a socket. Replicas find it more easily (Redis replicas only then) if
  // nothing follows before they confirm it. A replica that does not know ACK cannot confirm.
  if (is_socket && !is_pre_psync_) {
    state_ = State::rdb_transmitted;
  } else {
    start_stream(now, out);
  }
}

// It could not load the snapshot, or would skip commands and hold other data than we. With this
// code word a replica of Redis logs the answer, keeps its data and asks again later.
void ReplicaFeed::handle(const ExtensionFound& event, Instant, Actions& out) {
  if (profile_.can_hold(event.extension)) return;
  Unfit unfit = event.extension == kRecentRelease
                    ? Unfit{too_old("it"), too_old("the replica " + name()), "it is too old"}
                    : explain_lack_of(event.extension);
  const Bytes lead = event.extension == kRecentRelease ? "" : "this server has ";
  if (!event.is_logged)
    say(Level::warning, fmt::format("Replica {} is refused: {}{}", name(), lead, unfit.for_log),
        out);
  if (state_ == State::handshake || state_ == State::wait_snapshot_start)
    out.emplace_back(
        SendLine{fmt::format("-NOMASTERLINK Can't SYNC: {}{}", lead, unfit.for_replica)});
  drop(std::move(unfit.reason), out);
}

void ReplicaFeed::handle(const SnapshotFailed&, Instant, Actions& out) {
  if (state_ == State::wait_snapshot_start) {
    out.emplace_back(SendLine{"-ERR BGSAVE failed, replication can't continue"});
    return drop("the snapshot failed", out);
  }
  if (state_ != State::wait_snapshot_end && state_ != State::send_bulk) return;
  say(Level::warning,
      fmt::format(
          "Disconnecting replica {}, because the snapshot for its full synchronisation failed.",
          name()),
      out);
  drop("the snapshot failed", out);
}

void ReplicaFeed::start_stream(Instant now, Actions& out) {
  state_ = State::online;
  ack_time_ = now;
  out.emplace_back(StartStream{stream_from_});
}

// The loss of a link is logged in one place, also for links that we close.
void ReplicaFeed::handle(const feed::Closed&, Instant, Actions&) { state_ = State::gone; }

}  // namespace banyan::replication
