// How ReplicaLink acts on the lines of its primary, until a snapshot or the stream begins.
#include <fmt/core.h>

#include <algorithm>

#include "base/overloaded.h"
#include "protocols/replication/replica_link.h"

namespace banyan::replication {

using namespace link;
using State = LinkState;

void ReplicaLink::handle(const ReplyLine& event, Instant now, Actions& out) {
  if (!wants_lines()) return;
  // After PSYNC, an empty line shows that the primary is busy. Before, the timeout keeps running.
  const bool has_asked = state_ == State::psync_sent || state_ == State::awaiting_snapshot;
  if (has_asked || !event.text.empty()) last_io_ = now;
  if (event.text.empty()) return;
  if (state_ == State::awaiting_snapshot) return on_snapshot_header(event.text, now, out);
  const Handshake::Context node{.settings = settings_,
                                .primary = *primary_,
                                .position = position_,
                                .may_resume = position_ && fault_.empty(),
                                .safekeeping = safekeeping_,
                                .now = now};
  std::visit(overloaded{
                 [&](const Handshake::GoesOn&) { state_ = handshake_.step(); },
                 [&](const Handshake::Failed& failed) { retry(now, out, failed.cause); },
                 [&](const Handshake::HandOverEnded& ended) {
                   leave(now, out);
                   if (ended.is_refused) out.emplace_back(HandOverMoved{HandOver::refused});
                 },
                 [&](const Handshake::Resume& agreed) { resume(agreed.replid, now, out); },
                 [&](const Handshake::Copy& offer) { expect_snapshot(offer, now, out); },
             },
             handshake_.on_reply(event.text, node, out));
}

void ReplicaLink::handle(const LineTooLong&, Instant now, Actions& out) {
  if (!wants_lines()) return;
  say(Level::warning,
      fmt::format("The primary {} sent a reply that is too long during the handshake.",
                  host_and_port(*primary_)),
      out);
  retry(now, out);
}

void ReplicaLink::resume(const std::string& replid, Instant now, Actions& out) {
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

void ReplicaLink::expect_snapshot(const Handshake::Copy& offer, Instant now, Actions& out) {
  if (!offer.refusal.empty()) {
    if (!accepts(offer, now, out)) return retry(now, out, offer.refusal);
    say(Level::notice, "Falling back to the older command SYNC.", out);
    incoming_.reset();
    psync_refusal_ = offer.refusal;
    state_ = State::awaiting_snapshot;
    out.emplace_back(SendCommand{{"SYNC"}});
    return;
  }
  if (!accepts(offer, now, out)) {
    // Each attempt may cost the other server a snapshot.
    const Duration pause = (now - safekeeping_.refusal()->since) / 2;
    next_attempt_ = now + std::clamp(pause, kRetryPause, Safekeeping::kFoundWithin);
    return retry(now, out, "this replica keeps its data, because the primary lacks some of them");
  }
  trouble_.on_accepted();
  incoming_ = offer.theirs.front();
  state_ = State::awaiting_snapshot;
  say(Level::notice,
      fmt::format(
          "The primary {} begins a full synchronisation with replication id {} at offset {}.",
          host_and_port(*primary_), incoming_->replid, incoming_->offset),
      out);
}

bool ReplicaLink::accepts(const Handshake::Copy& offer, Instant now, Actions& out) {
  const std::vector<Position>& theirs = offer.theirs;
  const quorum::History history{.line = {theirs.rbegin(), theirs.rend()}, .last_write = theirs[0]};
  std::vector<LogLine> lines;
  const bool refuses = position_ && safekeeping_.refuses(history, offer.is_ordered, now, lines);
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
