// The numbers of slots among which Redis Cluster and Codis divide the keys.
//
// Threads   None; constants.
#pragma once

namespace banyan {

inline constexpr int kClusterSlots = 16384, kCodisSlots = 1024;

}  // namespace banyan
