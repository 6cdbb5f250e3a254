// Lineage: which group a history belongs to, and whether one server has the writes of another.
//
// The lineage is part of the replication id. It is therefore in every file, in every answer to
// PSYNC and in INFO, and servers that know nothing of it pass it on.
//
//   14 random digits, the mark e90c0002, 12 digits of the group, 6 digits of the term
//
// Vocabulary   A server that starts without a history founds a *group*, and all that copy it join
//              that group. The *term* counts promotions; a restart keeps group and term.
//              An id without the mark, such as one of Redis, is the only one of its group, which
//              its last 12 characters name.
// Threads      None; values and pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/bytes.h"

namespace banyan::quorum {

struct Lineage {
  std::string group;
  std::uint32_t term = 0;
  bool is_marked = false;

  static Lineage of(Bytes replid);
  // The lineage of the history that a promotion begins.
  Lineage promoted() const;
  // `random` is any replication id.
  std::string mark(std::string random) const;
};

// What a server says about the snapshot that it offers: the replication id and the last offset of
// its present history, and the same for the history that it had before its last promotion or
// restart.
struct Offer {
  std::string replid;
  std::int64_t end = 0;
  std::string previous_replid{};  // empty: there is none, or the server does not tell
  std::int64_t previous_end = 0;
};

enum class Shortfall : std::uint8_t {
  none,         // it has the writes, a later promotion has decided, or nobody can tell
  writes,       // it is of the same group, but has gone back in time
  other_group,  // it has started empty, or it is a stranger
};

// What `offer` lacks of the history `replid`, whose last write ends at the offset `last_write`.
Shortfall shortfall(const Offer& offer, Bytes replid, std::int64_t last_write);

}  // namespace banyan::quorum
