// How ReplicaLink handles the primary's replies during the handshake. The commands have the same
// order as in Redis, because primaries and monitoring tools expect it.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/number.h"
#include "protocols/quorum/lineage.h"
#include "protocols/replication/extensions.h"
#include "protocols/replication/replica_link.h"

namespace banyan::replication {

using namespace link;
using State = ReplicaLink::State;

namespace {
// Parses " <id> <offset>", once or more; returns none if the format is different.
std::vector<Position> parse_positions(Bytes text) {
  std::vector<Position> all;
  while (!text.empty()) {
    const bool has_shape =
        text.size() > kReplidSize + 2 && text[0] == ' ' && text[kReplidSize + 1] == ' ';
    if (!has_shape) return {};
    const Bytes id = text.substr(1, kReplidSize);
    text.remove_prefix(kReplidSize + 2);
    const std::size_t end = std::min(text.find(' '), text.size());
    const auto offset = parse_offset(text.substr(0, end));
    if (!offset || !is_replid(id)) return {};
    all.push_back({std::string(id), *offset});
    text.remove_prefix(end);
  }
  return all;
}

State step_after(State step, const ReplicaLink::Settings& settings) {
  switch (step) {
    case State::ping_sent:
      if (!settings.password.empty()) return State::auth_sent;
      [[fallthrough]];
    case State::auth_sent:
      return State::port_sent;
    case State::port_sent:
      if (!settings.announce_ip.empty()) return State::ip_sent;
      [[fallthrough]];
    case State::ip_sent:
      return State::capa_sent;
    case State::capa_sent:
      if (!settings.version.empty()) return State::version_sent;
      [[fallthrough]];
    case State::version_sent:
    case State::none:
    case State::connect:
    case State::connecting:
    case State::psync_sent:
    case State::awaiting_snapshot:
    case State::receiving_snapshot:
    case State::loading_snapshot:
    case State::streaming:
      break;
  }
  return State::psync_sent;
}

// A replica that has become a primary has a new replication id. A server that does not know PSYNC
// ... FAILOVER stays a replica, and offers us our own history, as it would to any replica of its
// own.
bool has_new_history(Bytes line, const std::optional<Position>& ours) {
  for (const Bytes answer : {Bytes("+CONTINUE "), Bytes("+FULLRESYNC ")}) {
    if (!line.starts_with(answer)) continue;
    const Bytes id = line.substr(answer.size(), kReplidSize);
    return is_replid(id) && (!ours || id != ours->replid);
  }
  return false;
}

}  // namespace

void ReplicaLink::handle(const ReplyLine& event, Instant now, Actions& out) {
  const std::string& line = event.text;
  switch (state_) {
    case State::none:
    case State::connect:
    case State::connecting:
    case State::receiving_snapshot:
    case State::loading_snapshot:
    case State::streaming:
      return;  // not a line of this link's handshake
    case State::psync_sent:
    case State::awaiting_snapshot:
      last_io_ = now;
      if (line.empty()) return;  // a keep-alive: the primary is busy
      return state_ == State::psync_sent ? on_psync_reply(line, now, out)
                                         : on_snapshot_header(line, now, out);
    case State::ping_sent:
    case State::auth_sent:
    case State::port_sent:
    case State::ip_sent:
    case State::capa_sent:
    case State::version_sent:
      break;
  }
  if (line.empty()) return;  // an empty line is not a reply, so the timeout keeps running
  last_io_ = now;
  if (state_ == State::ping_sent) return on_ping_reply(line, now, out);
  if (line[0] == '-') {
    // Without a login PSYNC would fail too, if the primary did not close the connection first.
    if (state_ == State::auth_sent || line.starts_with("-NOAUTH")) {
      say(Level::warning,
          fmt::format("The primary {} rejected the login (check masteruser and masterauth): {}",
                      host_and_port(*primary_), clean_cause(line)),
          out);
      return retry(now, out, line);
    }
    const char* what = state_ == State::port_sent   ? "listening-port"
                       : state_ == State::ip_sent   ? "ip-address"
                       : state_ == State::capa_sent ? "capa"
                                                    : "version";
    say(Level::notice,
        fmt::format("The primary {} does not accept REPLCONF {}; continuing without it: {}",
                    host_and_port(*primary_), what, clean_cause(line)),
        out);
  }
  take_step(step_after(state_, session_), out);
}

void ReplicaLink::handle(const LineTooLong&, Instant now, Actions& out) {
  if (!wants_lines()) return;
  say(Level::warning,
      fmt::format("The primary {} sent a reply that is too long during the handshake.",
                  host_and_port(*primary_)),
      out);
  retry(now, out);
}

void ReplicaLink::on_ping_reply(const std::string& line, Instant now, Actions& out) {
  // Errors that only ask for authentication mean that the primary is alive. A primary that has
  // stepped down (-STALE) must keep receiving our claim, or it would serve clients again.
  if (line[0] != '+' && !line.starts_with("-NOAUTH") && !line.starts_with("-NOPERM") &&
      !line.starts_with("-STALE") && !line.starts_with("-ERR operation not permitted")) {
    say(Level::warning,
        fmt::format("The primary {} replied to PING with an error: '{}'", host_and_port(*primary_),
                    clean_cause(line)),
        out);
    return retry(now, out, line);
  }
  if (line.starts_with("-NOAUTH") && step_after(State::ping_sent, session_) != State::auth_sent)
    say(Level::warning,
        fmt::format("The primary {} requires a password, but masterauth is not set.",
                    host_and_port(*primary_)),
        out);
  say(Level::notice,
      fmt::format("The primary {} responds; continuing the handshake.", host_and_port(*primary_)),
      out);
  // Send all commands at once, to save round trips: the replies arrive in order.
  const State first = step_after(State::ping_sent, session_);
  for (State step = first; step != State::psync_sent; step = step_after(step, session_))
    send_step(step, now, out);
  take_step(first, out);
}

void ReplicaLink::send_step(State step, Instant now, Actions& out) const {
  if (step == State::auth_sent) {
    SendCommand auth{{"AUTH"}};
    if (!session_.user.empty()) auth.words.push_back(session_.user);
    auth.words.push_back(session_.password);
    out.emplace_back(std::move(auth));
  } else if (step == State::port_sent) {
    out.emplace_back(
        SendCommand{{"REPLCONF", "listening-port", std::to_string(session_.listening_port)}});
  } else if (step == State::ip_sent) {
    out.emplace_back(SendCommand{{"REPLCONF", "ip-address", session_.announce_ip}});
  } else if (step == State::capa_sent) {
    SendCommand capa{{"REPLCONF", "capa", "psync2", "capa", "history"}};
    for (const Extension extension : all_extensions())
      capa.words.insert(capa.words.end(), {"capa", std::string(extension)});
    if (!session_.wants_file) capa.words.insert(capa.words.begin() + 1, {"capa", "eof"});
    if (session_.wants_compression) capa.words.insert(capa.words.end(), {"capa", "zstd"});
    if (session_.acks_at_once) capa.words.insert(capa.words.end(), {"capa", "quorum"});
    if (session_.fetches_to > 0) capa.words.insert(capa.words.end(), {"capa", "fetches"});
    if (const quorum::History& own = safekeeping_.history(); !own.line.empty()) {
      const bool claims = position_ && safekeeping_.claims(now);
      capa.words.insert(capa.words.end(),
                        {"capa", "has=" + own.text(), "capa",
                         "keeps=" + (claims ? std::to_string(own.last_write->offset) : "no")});
    }
    if (!session_.group.empty())
      capa.words.insert(capa.words.end(), {"capa", "group=" + session_.group});
    // The cluster names a voter only after its first attempt has begun, and the primary does not
    // count the confirmations of a replica without a name.
    if (!settings_.voter.empty())
      capa.words.insert(capa.words.end(), {"capa", "voter=" + settings_.voter});
    out.emplace_back(std::move(capa));
  } else if (step == State::version_sent) {
    out.emplace_back(SendCommand{{"REPLCONF", "version", session_.version}});
  }
}

// Called when the replies to earlier steps have arrived; sends PSYNC after the last one.
void ReplicaLink::take_step(State step, Actions& out) {
  state_ = step;
  if (step != State::psync_sent) return;
  if (!position_ || !fault_.empty()) {
    say(Level::notice,
        "Requesting a full synchronisation, because there is no position to resume from.", out);
    out.emplace_back(SendCommand{{"PSYNC", "?", "-1"}});
    return;
  }
  const std::string first_wanted = std::to_string(position_->offset + 1);
  say(Level::notice,
      fmt::format("Asking the primary to resume the replication history {} at offset {}.",
                  position_->replid, first_wanted),
      out);
  SendCommand psync{{"PSYNC", position_->replid, first_wanted}};
  if (hand_over_ != HandOver::no) {
    psync.words.emplace_back("FAILOVER");
    out.emplace_back(HandOverMoved{HandOver::asked});
  }
  out.emplace_back(std::move(psync));
}

// Handles the reply to PSYNC ... FAILOVER. Returns true if the reply needs no further processing.
bool ReplicaLink::ends_hand_over(const std::string& line, Instant now, Actions& out) {
  const HandOver before = std::exchange(hand_over_, HandOver::no);
  const bool leads = has_new_history(line, position_);
  // The node is already a primary: an earlier request succeeded, and its answer was lost with the
  // link.
  const bool led_before = before == HandOver::asked &&
                          line.starts_with("-ERR PSYNC FAILOVER can't be sent to a master");
  if (leads || led_before) out.emplace_back(HandOverMoved{HandOver::accepted});
  if (leads) return false;
  leave(now, out);
  if (!led_before) out.emplace_back(HandOverMoved{HandOver::refused});
  return true;
}

void ReplicaLink::on_psync_reply(const std::string& line, Instant now, Actions& out) {
  if (hand_over_ != HandOver::no && ends_hand_over(line, now, out)) return;
  if (line.starts_with("+FULLRESYNC")) return on_full_resync(line, now, out);
  if (line.starts_with("+CONTINUE")) return on_continue(line, now, out);
  if (line.starts_with("-NOMASTERLINK") || line.starts_with("-LOADING")) {
    say(Level::notice,
        fmt::format("The primary {} is unable to PSYNC at present; retrying later: {}",
                    host_and_port(*primary_), clean_cause(line)),
        out);
    return retry(now, out, line);
  }
  if (line.starts_with("-ERR") || line.starts_with("-NOPERM")) {
    say(Level::notice,
        fmt::format("The primary {} refused PSYNC: {}", host_and_port(*primary_),
                    clean_cause(line)),
        out);
  } else {
    say(Level::warning,
        fmt::format("The primary {} sent an invalid reply to PSYNC: {}", host_and_port(*primary_),
                    clean_cause(line)),
        out);
  }
  // A voter cannot fall back to SYNC, whose reply has neither the epoch nor the offset.
  if (settings_.epoch_min > 0 || settings_.fetches_to > 0) return retry(now, out, line);
  if (!accepts({Position{}}, false, now, out)) return retry(now, out, line);
  say(Level::notice, "Falling back to the older command SYNC.", out);
  incoming_.reset();
  psync_refusal_ = line;
  state_ = State::awaiting_snapshot;
  out.emplace_back(SendCommand{{"SYNC"}});
}

bool ReplicaLink::is_outdated(Bytes replid, Actions& out) const {
  if (!settings_.group.empty() && quorum::is_of_other_voters(replid, settings_.group)) {
    say(Level::warning,
        fmt::format("The primary {} has the data of a different group than this voter, which "
                    "therefore does not follow it.",
                    host_and_port(*primary_)),
        out);
    return true;
  }
  const std::uint64_t epoch = quorum::epoch_of(replid);
  if (epoch >= settings_.epoch_min) return false;
  say(Level::notice,
      fmt::format("The primary {} leads epoch {}, but this voter is already in epoch {} and does "
                  "not follow it.",
                  host_and_port(*primary_), epoch, settings_.epoch_min),
      out);
  return true;
}

void ReplicaLink::on_continue(const std::string& line, Instant now, Actions& out) {
  const Bytes rest = Bytes(line).substr(9);
  const Bytes replid = rest.empty() ? rest : rest.substr(1);
  // CONTINUE is not a valid reply to "? -1", and an invalid id must not get into our replicas and
  // files.
  if (!position_ || !fault_.empty() || (!rest.empty() && (rest[0] != ' ' || !is_replid(replid)))) {
    say(Level::warning,
        fmt::format("The primary {} sent an invalid reply to PSYNC: {}", host_and_port(*primary_),
                    clean_cause(line)),
        out);
    return retry(now, out);
  }
  if (is_outdated(replid.empty() ? Bytes(position_->replid) : replid, out)) return retry(now, out);
  say(Level::notice,
      fmt::format("Successful partial resynchronization: the primary {} resumes after offset {}.",
                  host_and_port(*primary_), position_->offset),
      out);
  if (!replid.empty() && replid != position_->replid) {
    position_->replid = replid;
    say(Level::notice, "The primary has a new replication id, " + position_->replid, out);
    out.emplace_back(AdoptId{position_->replid});
  }
  begin_streaming(now, out);
}

void ReplicaLink::on_full_resync(const std::string& line, Instant now, Actions& out) {
  constexpr Bytes kOrdered = " ordered";
  Bytes rest = Bytes(line).substr(11);
  const bool is_ordered = rest.ends_with(kOrdered);
  if (is_ordered) rest.remove_suffix(kOrdered.size());
  const std::vector<Position> theirs = parse_positions(rest);
  if (theirs.empty()) {
    say(Level::warning,
        fmt::format("The primary {} sent a malformed +FULLRESYNC reply.", host_and_port(*primary_)),
        out);
    return retry(now, out);
  }
  if (is_outdated(theirs.front().replid, out)) return retry(now, out);
  if (quorum::epoch_of(theirs.front().replid) == settings_.epoch_min &&
      theirs.front().offset < settings_.fetches_to) {
    say(Level::notice,
        fmt::format("The voter {} no longer has the data that it reported during the election.",
                    host_and_port(*primary_)),
        out);
    return retry(now, out);
  }
  if (!accepts(theirs, is_ordered, now, out)) {
    // Each attempt may cost the other server a snapshot.
    const Duration pause = (now - safekeeping_.refusal()->since) / 2;
    next_attempt_ = now + std::clamp(pause, kRetryPause, Safekeeping::kFoundWithin);
    return retry(now, out, "this replica keeps its data, because the primary lacks some of them");
  }
  trouble_.on_accepted();
  incoming_ = theirs.front();
  state_ = State::awaiting_snapshot;
  say(Level::notice,
      fmt::format(
          "The primary {} begins a full synchronisation with replication id {} at offset {}.",
          host_and_port(*primary_), incoming_->replid, incoming_->offset),
      out);
}

bool ReplicaLink::accepts(const std::vector<Position>& theirs, bool is_ordered, Instant now,
                          Actions& out) {
  const quorum::History offer{.line = {theirs.rbegin(), theirs.rend()}, .last_write = theirs[0]};
  std::vector<LogLine> lines;
  const bool refuses = position_ && safekeeping_.refuses(offer, is_ordered, now, lines);
  out.insert(out.end(), lines.begin(), lines.end());
  if (!refuses && (position_ || !safekeeping_.history().line.empty()))
    out.emplace_back(HistoryRefused{theirs});
  return !refuses;
}

void ReplicaLink::on_snapshot_header(const std::string& line, Instant now, Actions& out) {
  if (line[0] == '$') {
    const Bytes text = Bytes(line).substr(1);
    if (text.starts_with("EOF:") && text.size() == 4 + kReplidSize)
      return begin_snapshot(0, std::string(text.substr(4)), out);
    if (const auto length = parse_offset(text)) return begin_snapshot(*length, {}, out);
    say(Level::warning,
        fmt::format("The primary {} sent an invalid snapshot length: {}", host_and_port(*primary_),
                    clean_cause(line)),
        out);
  } else if (line[0] == '-') {
    say(Level::warning,
        fmt::format("The primary {} cancelled the full synchronisation: {}",
                    host_and_port(*primary_), clean_cause(Bytes(line).substr(1))),
        out);
    // If SYNC is refused too, the remedy is to allow PSYNC.
    return retry(now, out, incoming_ ? line : psync_refusal_);
  } else {
    say(Level::warning,
        fmt::format("Expected a snapshot from {}, but received '{}'. Check that this is the "
                    "address of the primary.",
                    host_and_port(*primary_), clean_cause(line)),
        out);
  }
  retry(now, out);
}

}  // namespace banyan::replication
