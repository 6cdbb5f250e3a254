// A server whose memory is full refuses new subscriptions. A proxy or a client library that only
// restores those of a lost connection says so with its client name, which needs no permission.
//
// Threads   None; pure functions.
#pragma once

#include "base/bytes.h"

namespace banyan {

// A colon and the usual name of the client may follow.
inline constexpr Bytes kResubscriberName = "banyan-resubscriber";

inline bool is_resubscriber_name(Bytes name) {
  return name.substr(0, name.find(':')) == kResubscriberName;
}

}  // namespace banyan
