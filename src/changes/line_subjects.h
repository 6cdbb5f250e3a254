// LineSubjects: names what each line of `banyan-relay --values` is about, for a target that keeps
// only the last line about each subject, such as a Kafka topic with compaction.
//
// Invariants   A consumer reaches the same data if it misses a line that has a later one with the
//              same subject. Different keys, also those of different databases, never share one.
// Threads      None; a value.
#pragma once

#include <cstdint>
#include <string>

#include "base/bytes.h"

namespace banyan::changes {

struct LineSubjects {
  // The database whose keys are their own subjects.
  std::int64_t plain_database = 0;

  std::string of_key(std::int64_t database, Bytes key) const;
  // For a line about no particular key. `content` is what the line says, without its offset.
  static std::string of_other(Bytes kind, Bytes content);
};

}  // namespace banyan::changes
