// How the answers of the primaries become a Point.
//
// A replication stream carries neither times nor the owners of slots. Stamping each write when it
// arrives would be wrong whenever the recorder lags, whereas a primary's answer about its offset
// stays valid however late the recorded stream reaches that offset.
//
// Vocabulary   A *sighting* is what one primary said about its offset and its slots. A *round* has
//              the latest sighting of each shard.
// How it works The sightings of a round are of slightly different moments, between which a slot may
//              have moved. If two shards claim it, the higher rank counts; if none does, the round
//              makes no point. While a slot moves key by key, a key may have left its owner before
//              one sighting and reached the other shard after the other. So the point also has the
//              offsets of a later round, by which the key has arrived.
// Threads      None; values and pure functions.
#pragma once

#include <memory>

#include "changes/copy_settings.h"
#include "programs/backup/store/formats.h"

namespace banyan::backup {

struct SlotView {
  changes::Claim claim{};
  changes::SlotSet assigned{};  // the slots that have an owner, as far as this primary knows
  std::size_t primaries = 0;    // how many primaries it knows; zero unless it is in a cluster
  bool operator==(const SlotView&) const = default;
};

struct Sighting {
  Instant asked{}, answered{};
  UnixMs asked_at = 0, answered_at = 0;
  replication::Position position{};
  std::shared_ptr<const SlotView> slots{};  // null if the source is one group
  std::optional<std::uint64_t> keys{};
  std::string run_id{};
  bool lacks_slot_map = false;  // the primary was asked for the map of sharded groups, and has none
  resp::SeriesSettings series_settings{};
};

// A sighting whose offset is known to lie on the timeline of `base`, at or after the offset of that
// base.
struct PlacedSighting {
  std::string shard{};
  std::shared_ptr<const Base> base{};
  Sighting sighting{};
};
using Round = std::vector<PlacedSighting>;

bool has_moving_slots(const Round& round);
// Whether each shard of `later` was asked after all shards of `round` had answered.
bool follows(const Round& later, const Round& round);
// `later` must follow `round` if that has moving slots. The error says why there is no point.
Result<Point> make_point(const Round& round, const Round& later);
// A shard may be seen for the last time before its last slots move, and its keys then count in two
// shards. This leaves it only those that the others have not gained since `previous`, which is a
// point of the same shards.
void count_moved_keys_once(Point& point, const Point& previous);

}  // namespace banyan::backup
