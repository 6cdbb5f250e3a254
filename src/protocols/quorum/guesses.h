// Guesses about servers that do not report their history, namely Redis and Valkey.
// They report at most two replication ids, and do not distinguish writes from pings.
//
// Threads   None; pure functions.
#pragma once

#include "protocols/quorum/history.h"
#include "protocols/quorum/lineage.h"

namespace banyan::quorum {

// Every byte of the stream counts as a write. `previous` has no id if there is none.
inline History guess_history(const Position& previous, const Position& present, bool has_keys) {
  const bool has_previous = previous.replid.find_first_not_of('0') != std::string::npos;
  History history{.line = {present}, .is_guess = true};
  if (has_previous) history.line.insert(history.line.begin(), previous);
  if (has_keys || present.offset > 0)
    history.last_write = has_previous && present.offset <= previous.offset ? previous : present;
  return history;
}

// Guesses how a primary obtained its role. If it has no keys, it has probably restarted without its
// files.
inline Tenure guess_tenure(bool has_keys, bool has_started_empty, bool is_behind, Duration uptime) {
  if (!has_keys || (has_started_empty && (is_behind || uptime < kYoung))) return Tenure::blank;
  return is_behind ? Tenure::restarted : Tenure::settled;
}

// A Redis that was promoted offers a full synchronisation under a new replication id, and does not
// name the history that it continues. Returns whether that history may be `own`.
inline bool may_continue(const History& offer, const History& own) {
  return offer.line.size() == 1 && !Lineage::of(offer.id()).is_marked &&
         (!Lineage::of(own.id()).is_marked ||
          offer.line.back().offset >= own.last_write.value_or(Position{}).offset);
}

}  // namespace banyan::quorum
