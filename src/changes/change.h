// What a primary tells its replicas, as a Follower passes it on.
//
// Vocabulary   A *stream position* is behind a change: the stream goes on there.
// Threads      None; values. Views last for the call that gets them.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "protocols/replication/types.h"

namespace banyan::changes {

struct StreamPosition {
  replication::Position at;
  std::int64_t database = 0;  // that is selected there
  bool operator==(const StreamPosition&) const = default;
};

// "<replication id> <offset> <database>"
std::string to_text(const StreamPosition& position);
std::optional<StreamPosition> parse_position(Bytes text);

struct Command {
  std::int64_t database = 0;
  std::span<const Bytes> words;
};

// One command, or all of a transaction.
struct Change {
  std::span<const Command> commands;
  std::int64_t offset = 0;  // behind it. Grows from change to change, until the next snapshot
  bool is_transaction = false;
};

}  // namespace banyan::changes
