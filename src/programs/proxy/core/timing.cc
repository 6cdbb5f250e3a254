#include "programs/proxy/core/timing.h"

#include <utility>

namespace banyan::proxy {

Timed Timing::begin(std::span<const Bytes> words, Bytes raw) {
  if (turn_ == nullptr) {
    turn_ = std::make_shared<Turn>(Turn{.begun = loop_.now()});
    turn_->notes.reserve(note_bytes_);
  }
  const std::size_t note = turn_->notes.size();
  if (slower_than_) append_note(turn_->notes, words, raw);
  return {turn_, note};
}

void Timing::on_reply(Timed request, const ClientFacts& client, Usage& usage) {
  if (request.turn->sent == Instant()) return;  // no server was asked
  const Duration server = std::max(loop_.now() - request.turn->sent, Duration());
  usage.server.add(server);
  answered_.push_back({std::move(request), &client, &usage, server});
}

void Timing::on_abandoned(const Timed& request, const ClientFacts& client) {
  const Turn& turn = *request.turn;
  if (turn.sent != Instant())
    note_if_slow(request, client, turn.sent - turn.begun, loop_.now() - turn.sent);
}

void Timing::on_requests_sent() {
  if (turn_ == nullptr) return;
  turn_->sent = loop_.precise_now();
  note_bytes_ = turn_->notes.size();
  turn_.reset();
}

void Timing::on_replies_sent() {
  if (answered_.empty()) return;
  const Duration writing = loop_.precise_now() - loop_.now();
  for (const Answered& each : answered_) {
    const Turn& turn = *each.request.turn;
    const Duration own = turn.sent - turn.begun + writing;
    each.usage->own.add(own);
    note_if_slow(each.request, *each.client, own, each.server);
  }
  answered_.clear();
}

void Timing::note_if_slow(const Timed& request, const ClientFacts& client, Duration own,
                          Duration server) {
  if (!slower_than_ || own + server < *slower_than_) return;
  slow_log_.add({.time = loop_.unix_ms(),
                 .own = own,
                 .server = server,
                 .words = read_note(Bytes(request.turn->notes).substr(request.note)),
                 .client = client.timed_address,
                 .client_name = client.name});
}

}  // namespace banyan::proxy
