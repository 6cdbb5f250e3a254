// The settings of a Copier and its shards.
//
// Threads   None; values.
#pragma once

#include <functional>

#include "changes/filter.h"
#include "changes/progress.h"
#include "changes/replies.h"

namespace banyan::changes {

struct CopySettings {
  client::Login login{};  // for the source
  Filter filter{};
  bool gives_values = false;  // output the values of changed keys instead of the commands
  // Reading from the source pauses while this many bytes are waiting for the output.
  std::size_t held_max = 4UL * 1024 * 1024;
  bool measures_lag = false;
  // If set, a key is compared again after each change that depends on its previous value, unless
  // the key is large.
  bool compares_changes = false;
  // If set, the target has data of its own, so it receives neither functions nor commands without
  // keys. A flush of the source is then a fatal error.
  bool shares_target = false;
};

// The slots that a primary reports as its own.
struct Claim {
  SlotSet owned{}, moving{};  // no slot is in both
  std::uint64_t rank = 0;     // if two shards claim a slot, the higher rank wins
  bool operator==(const Claim&) const = default;
};

// How the keys of a source are divided among its shards.
struct Layout {
  std::uint32_t slots = 0;  // 0: the source is one group, or its slots do not matter
  bool is_cluster = false;
  bool has_all_shards = false;  // false if only one shard is followed
  client::Words question{};     // the request to which a primary replies with its claim
  // Returns nullopt if the previous claim remains valid.
  std::function<Result<std::optional<Claim>>(Bytes shard, const resp::Value& reply)> read_claim{};
};

}  // namespace banyan::changes
