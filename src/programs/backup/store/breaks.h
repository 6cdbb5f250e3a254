// Breaks in the history of a source. A server that has lost its disk is recorded like any other, so
// the latest state is then the one that nobody wants back.
//
// A new replication id alone is not a break, because Redis gets one at an ordinary restart. A
// question after each restart would teach users to ignore it.
//
// Vocabulary   There is a *break* between two backups if servers have got another history, and
//              more than half of their keys are gone, or if the whole source has become empty
//              while it was not recorded. The break is *open* until half of the loss is made up.
// Threads      Any; pure functions.
#pragma once

#include "programs/backup/store/formats.h"

namespace banyan::backup {

// Returns the part of a replication ID that all histories of the same data have in common.
std::string data_id_of(Bytes replication_id);

// A backup at one of its points. Where the point has no number of keys, that of the base counts.
struct RecordedState {
  Backup backup{};
  Point point{};

  std::uint64_t keys_of(std::size_t shard) const;
  std::uint64_t keys() const;
  std::optional<Break> open_break() const;
};

// Returns the break that is open in `next`, which is the first state after `last`.
std::optional<Break> find_break(const RecordedState& last, const RecordedState& next);
// Whether the backup has so little of what the source had before a break that it cannot take the
// place of earlier ones.
bool is_nearly_empty(const Backup& backup);
// Returns a clause such as "the source came back with 0 of its 1000 keys at TIME".
std::string break_text(const Break& open);

}  // namespace banyan::backup
