// Observation: which commands are looked at after they have run, for CLUSTER SLOT-STATS, COMMANDLOG
// and HOTKEYS. Usually only large ones are, so that the others pay for three comparisons.
//
// Threads   Changed alone on the node; read inside the gate.
#pragma once

#include <cstdint>
#include <memory>

#include "dispatch/hot_keys.h"

namespace banyan::dispatch {

struct Observation {
  // A request of no more words, none of which lies apart, is no larger than kPlainBytesMax.
  static constexpr std::size_t kPlainWordsMax = 15, kPlainBytesMax = 1 << 20;

  // The sizes are those of the settings; -1: never.
  void configure(bool slots, std::int64_t request_bytes, std::int64_t reply_bytes) {
    counts_slots = slots;
    large_request_bytes = static_cast<std::size_t>(request_bytes);
    large_reply_bytes = static_cast<std::size_t>(reply_bytes);
    refresh();
  }
  void refresh() {
    const bool wants_all = counts_slots || tracks_keys || large_request_bytes < kPlainBytesMax;
    reply_bytes_min = wants_all ? 0 : large_reply_bytes;
  }

  std::size_t reply_bytes_min = SIZE_MAX;  // a command with such a reply is looked at
  std::size_t large_request_bytes = SIZE_MAX, large_reply_bytes = SIZE_MAX;
  bool counts_slots = false, tracks_keys = false;
  std::unique_ptr<HotKeys> hot_keys;  // the last session, or null
};

}  // namespace banyan::dispatch
