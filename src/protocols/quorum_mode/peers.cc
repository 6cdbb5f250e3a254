#include "protocols/quorum_mode/peers.h"

#include <algorithm>

namespace banyan::quorum_mode {

Peer& Peers::note_answer(const std::string& voter, const Answer& answer, Instant now) {
  Peer& peer = peers_[voter];
  peer.answer = answer;
  peer.answered_at = now;
  if (!first_answer_at_) first_answer_at_ = now;
  return peer;
}

const Answer* Peers::recent_answer(const std::string& voter, Instant now) const {
  const auto peer = peers_.find(voter);
  if (peer == peers_.end() || !peer->second.answer) return nullptr;
  return now - peer->second.answered_at <= silence_max() ? &*peer->second.answer : nullptr;
}

// The voter's answer shows that we can connect to it, and its request shows that it can connect to
// us. The voter needs that second direction to replicate from this node.
bool Peers::is_in_touch(const std::string& voter, Instant now) const {
  if (recent_answer(voter, now) == nullptr) return false;
  const auto asked_at = std::max(peers_.at(voter).asked_at, asked_namelessly_at_);
  return asked_at && now - *asked_at <= silence_max();
}

bool Peers::may_answer_soon(const std::string& voter, Instant now) const {
  return first_answer_at_ && now - *first_answer_at_ < kFirstAnswers &&
         recent_answer(voter, now) == nullptr;
}

bool Peers::has_rival_of(const Promise& ours) const {
  return std::ranges::any_of(peers_, [&](const auto& peer) {
    const std::optional<Answer>& its = peer.second.answer;
    return its && its->promised.epoch == ours.epoch && its->promised != ours;
  });
}

}  // namespace banyan::quorum_mode
