// The changes that a primary sends to its replicas, in the form in which a Follower passes them on.
//
// Vocabulary   A *stream position* is the point just after a change, from which the stream resumes.
// Threads      None; values. Views last for the call that gets them.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "protocols/replication/types.h"

namespace banyan::changes {

struct StreamPosition {
  replication::Position at;
  std::int64_t database = 0;  // the database that is selected at this position
  bool operator==(const StreamPosition&) const = default;
};

// The format is "<replication id> <offset> <database>".
std::string to_text(const StreamPosition& position);
std::optional<StreamPosition> parse_position(Bytes text);

struct Command {
  std::int64_t database = 0;
  std::span<const Bytes> words;
};

// One command, or all commands of a transaction.
struct Change {
  std::span<const Command> commands;
  // The offset just after the change. It increases with each change, until the next snapshot.
  std::int64_t offset = 0;
  bool is_transaction = false;
};

}  // namespace banyan::changes
