// MemoryLimit: the settings that decide when a server evicts keys.
//
// Only a step of the core tightens the limit. The file of a restarting server keeps the previous
// limit, because the data have not been measured at that time.
//
// Threads   None; a value.
#pragma once

#include <algorithm>
#include <array>

#include "deploy/description.h"

namespace banyan::deploy {

// The backlog is among them, because it takes its room from the keys.
inline constexpr std::array<Bytes, 6> kLimitSettings = {"maxmemory",         "maxmemory-auto",
                                                        "maxmemory-policy",  "memory-budget",
                                                        "repl-backlog-size", "data-disk-size"};
inline bool is_limit_setting(Bytes name) { return std::ranges::count(kLimitSettings, name) > 0; }

struct MemoryLimit {
  static constexpr std::int64_t kNone = std::int64_t{1} << 60;
  enum class Evicts : std::uint8_t { nothing, expiring_keys, all_keys };

  std::int64_t bytes = kNone, backlog = 0;
  std::int64_t disk = 0;  // for values, in addition to `bytes`
  Evicts evicts = Evicts::nothing;
  bool is_unknown = false;  // it depends on the size of the machine, and may be below `bytes`

  // Whether a server may have to evict keys, or to refuse writes, when it gets this limit.
  bool is_tighter_than(const MemoryLimit& before) const;
};

struct Disk {
  std::int64_t room = 0, size = 0;
};

// `total` is the memory of the server's machine or container, or 0 if that is not known.
MemoryLimit limit_of(const SettingValues& values, std::int64_t total, Disk disk = {});

}  // namespace banyan::deploy
