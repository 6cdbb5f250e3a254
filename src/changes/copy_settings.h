// What a Copier and its shards are told.
//
// Threads   None; values.
#pragma once

#include <functional>

#include "changes/filter.h"
#include "changes/progress.h"
#include "changes/questions.h"

namespace banyan::changes {

struct CopySettings {
  client::Login login{};  // at the source
  Filter filter{};
  bool gives_values = false;  // of changed keys, instead of the commands
  // No more is taken from the source while so many bytes wait for the output.
  std::size_t held_max = 4UL * 1024 * 1024;
  bool measures_lag = false;
  // A key is compared again after each change that builds on its value, unless it is large.
  bool compares_changes = false;
  // The target has data of its own, so it gets no command without keys and no functions. If the
  // source is flushed, the copy is hopeless.
  bool shares_target = false;
};

// What a primary says about its own slots.
struct Claim {
  SlotSet owned{}, moving{};  // no slot is in both
  std::uint64_t rank = 0;     // of two claims for a slot, the higher one counts
  bool operator==(const Claim&) const = default;
};

// How the keys of a source are divided.
struct Layout {
  std::uint32_t slots = 0;  // 0: the source is one group, or its slots do not matter
  bool is_cluster = false;
  bool has_all_shards = false;  // or only one of them
  client::Words question{};     // that a primary answers with its claim
  // Returns nothing if the earlier claim stands.
  std::function<Result<std::optional<Claim>>(Bytes shard, const resp::Value& reply)> read_claim{};
};

}  // namespace banyan::changes
