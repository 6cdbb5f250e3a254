// What `data-disk-size` can hold. The server and the deployment tools both need these rules.
//
// Threads   None.
#pragma once

#include <cstdint>

namespace banyan::node {

inline constexpr std::int64_t kDataDiskBytesMin = 64L * 1024 * 1024;

// The rest is for dead records and for compaction.
constexpr std::int64_t capacity_of_disk(std::int64_t share) { return share / 5 * 4; }

}  // namespace banyan::node
