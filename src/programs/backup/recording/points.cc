#include "programs/backup/recording/points.h"

#include <fmt/core.h>

#include <algorithm>

namespace banyan::backup {
namespace {

constexpr std::size_t kNoOwner = SIZE_MAX;

// Returns the index of the shard that has each slot.
Result<std::vector<std::size_t>> find_owners(const Round& round) {
  std::vector<std::size_t> owners(round.front().sighting.slots->assigned.size(), kNoOwner);
  for (std::size_t i = 0; i < round.size(); ++i) {
    const changes::Claim& claim = round[i].sighting.slots->claim;
    for (std::size_t slot = 0; slot < owners.size(); ++slot)
      if ((claim.owned[slot] || claim.moving[slot]) &&
          (owners[slot] == kNoOwner || round[owners[slot]].sighting.slots->claim.rank < claim.rank))
        owners[slot] = i;
  }
  for (std::size_t slot = 0; slot < owners.size(); ++slot)
    for (std::size_t i = 0; owners[slot] == kNoOwner && i < round.size(); ++i)
      if (round[i].sighting.slots->assigned[slot])
        return fail(fmt::format("none of the recorded shards has slot {}", slot));
  return owners;
}

// The keys that have left the owner of a moving slot can be in any other shard.
Result<> add_late_offsets(const Round& round, const Round& later, Point& point) {
  if (!std::ranges::equal(round, later, {}, &PlacedSighting::base, &PlacedSighting::base))
    return fail("the shards have changed while a slot was moving");
  for (std::size_t i = 0; i < round.size(); ++i) {
    const Sighting& late = later[i].sighting;
    if (late.slots->primaries > round.size())
      return fail("a slot is moving, and not all primaries are recorded yet");
    for (std::size_t owner = 0; owner < round.size(); ++owner)
      for (const auto& [first, last] : point.shards[owner].moving)
        for (std::uint32_t slot = first; slot <= last; ++slot)
          if (owner != i && late.slots->claim.moving[slot])
            return fail(fmt::format("two shards are both moving keys out of slot {}", slot));
    point.shards[i].late_offset = late.position.offset;
    point.latest = std::max(point.latest, late.answered_at);
  }
  return {};
}

}  // namespace

bool has_moving_slots(const Round& round) {
  return std::ranges::any_of(round, [](const PlacedSighting& each) {
    return each.sighting.slots != nullptr &&
           std::ranges::count(each.sighting.slots->claim.moving, true) > 0;
  });
}

bool follows(const Round& later, const Round& round) {
  Instant answered{};
  for (const PlacedSighting& each : round) answered = std::max(answered, each.sighting.answered);
  return std::ranges::all_of(
      later, [&](const PlacedSighting& each) { return each.sighting.asked >= answered; });
}

Result<Point> make_point(const Round& round, const Round& later) {
  if (round.empty()) return fail("no shard is recorded yet");
  std::vector<std::size_t> owners;
  if (round.front().sighting.slots != nullptr) {
    TRY(owners, find_owners(round));
  }
  Point point{.earliest = INT64_MAX};
  for (std::size_t i = 0; i < round.size(); ++i) {
    const Sighting& sighting = round[i].sighting;
    changes::SlotSet owned(owners.size()), moving(owners.size());
    for (std::size_t slot = 0; slot < owners.size(); ++slot) {
      owned[slot] = owners[slot] == i;
      moving[slot] = owners[slot] == i && sighting.slots->claim.moving[slot];
    }
    const std::int64_t offset = sighting.position.offset;
    point.shards.push_back({sighting.asked_at, offset, offset, changes::runs_of(owned),
                            changes::runs_of(moving), sighting.keys});
    point.latest = std::max(point.latest, sighting.answered_at);
    // A shard that has given up its slots takes no writes, so it does not matter when it was last
    // seen. If they were taken from it while it was silent, its keys are missing from the point.
    if (owners.empty() || !point.shards.back().slots.empty() ||
        std::ranges::count(sighting.slots->claim.owned, true) > 0)
      point.earliest = std::min(point.earliest, sighting.asked_at);
  }
  if (point.earliest == INT64_MAX) return fail("no shard has any slots");
  if (has_moving_slots(round)) TRY_DO(add_late_offsets(round, later, point));
  return point;
}

void count_moved_keys_once(Point& point, const Point& previous) {
  std::uint64_t before = 0, held = 0;
  for (const Point::Shard& shard : previous.shards) before += shard.keys.value_or(0);
  for (const Point::Shard& shard : point.shards)
    if (!shard.slots.empty()) held += shard.keys.value_or(0);
  for (std::size_t i = 0; i < point.shards.size(); ++i)
    if (Point::Shard& shard = point.shards[i]; shard.slots.empty() && shard.keys)
      shard.keys = std::min(
          {*shard.keys, previous.shards.at(i).keys.value_or(0), before - std::min(before, held)});
}

}  // namespace banyan::backup
