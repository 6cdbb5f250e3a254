// History: which writes a copy of the data has. Every decision about which of two copies wins
// compares their histories (docs/internals/protocols/copies.md).
//
// Vocabulary   A *position* is a replication id and an offset in the stream with that id. The data
//              get a new id at each promotion and restart, and their *line* lists the offset that
//              they reached under each id. Pings and messages advance the offset too, so only the
//              stream up to the *last write* must be preserved.
// Invariants   A line may claim too little, and the recorded last write may be later than the real
//              one. A comparison then yields `diverged` instead of `contains`, which causes a
//              needless file of dropped writes but loses no data.
// Threads      None; values and pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/time.h"
#include "protocols/quorum/timing.h"

namespace banyan::quorum {

struct Position {
  std::string replid;
  std::int64_t offset = 0;
  bool operator==(const Position&) const = default;

  std::string text() const;  // "id@40"
  static std::optional<Position> parse(Bytes text);
};

struct History {
  std::vector<Position> line{};          // the oldest first; the last one is the present id
  std::optional<Position> last_write{};  // nullopt: nothing was ever written
  bool is_guess = false;                 // see guesses.h
  bool operator==(const History&) const = default;

  // "id@40/id@50;id@90", with the last write before the slash.
  std::string text() const;
  static std::optional<History> parse(Bytes text);

  Bytes id() const { return line.empty() ? Bytes() : Bytes(line.back().replid); }
  bool has_followed(Bytes replid) const;
  bool contains(const Position& position) const;  // the whole stream up to there
};

enum class Relation : std::uint8_t {
  same,
  contains,   // the first has all writes of the second, and more
  contained,  // the reverse
  diverged,   // they have a common past, and each has writes that the other lacks
  unrelated,  // they belong to different groups
};

Relation compare(const History& first, const History& second);
inline bool has_all_of(const History& first, const History& second) {
  const Relation relation = compare(first, second);
  return relation == Relation::same || relation == Relation::contains;
}

// How firmly a primary holds its role.
enum class Tenure : std::uint8_t {
  settled,    // a failover has chosen it, or it has taken writes
  restarted,  // it has taken no write since its start
  blank,      // it has started without any history, less than kYoung ago
  ordered,    // an administrator has chosen it, or its data
};
inline constexpr Duration kYoung = 30s;
static_assert(kYoung > kRestartWait, "an empty primary must still give way after its wait");

const char* to_string(Tenure tenure);
Tenure parse_tenure(Bytes text);  // `settled` if the text is unknown

// Whether a primary gives its role to a member with the history `other`.
bool gives_way(const History& own, Tenure tenure, const History& other);

}  // namespace banyan::quorum
