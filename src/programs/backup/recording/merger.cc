#include "programs/backup/recording/merger.h"

#include <algorithm>
#include <iterator>

namespace banyan::backup {
namespace {

constexpr std::size_t kSmallSegmentBytes = std::size_t{2} << 20,
                      kMergedBytesMax = std::size_t{16} << 20;
constexpr std::size_t kMergedSegmentsMax = 150, kMergedPointShardsMax = 10'000;
// A reader that is listing the log must see either the merged segment or all of its parts.
constexpr Duration kRemovalDelay = 2min;

}  // namespace

bool Merger::fits(const Segment& segment) const {
  const TimeRange served = merged_.serves(), next = segment.serves();
  const std::size_t shards = merged_.points.empty() ? 0 : merged_.points.front().shards.size();
  return segment.backup == merged_.backup && parts_.size() < kMergedSegmentsMax &&
         merged_.record_bytes() + segment.record_bytes() <= kMergedBytesMax &&
         merged_.points.size() * shards < kMergedPointShardsMax &&
         (served.to == 0 || next.to == 0 || served.is_continued_by(next));
}

void Merger::add(Segment segment) {
  remove_some();
  const bool is_small = segment.record_bytes() < kSmallSegmentBytes;
  if (!is_small || !fits(segment)) store_merged();
  if (!is_small) return;
  if (parts_.empty()) merged_ = {.number = segment.number, .backup = segment.backup};
  parts_.push_back(segment_name(segment, writer_, repository_.keys));
  merged_.last = segment.last;
  std::ranges::move(segment.stretches, std::back_inserter(merged_.stretches));
  std::ranges::move(segment.points, std::back_inserter(merged_.points));
}

// If the destination is still busy with the previous one, these segments stay as they are.
void Merger::store_merged() {
  std::vector<std::string> parts = std::exchange(parts_, {});
  Segment merged = std::exchange(merged_, {});
  if (parts.size() < 2 || std::exchange(is_storing_, true)) return;
  errands_.add(
      [this, merged = std::move(merged)] {
        return repository_.destination.put(segment_name(merged, writer_, repository_.keys),
                                           pack(repository_.keys, to_bytes(merged)));
      },
      [this, parts = std::move(parts)](const Result<>& stored) {
        is_storing_ = false;
        if (!stored)
          return repository_.console.say("cannot merge log segments: " + stored.error().describe());
        for (const std::string& name : parts)
          replaced_.emplace_back(repository_.env.main_loop().now() + kRemovalDelay, name);
      });
}

void Merger::remove_some() {
  if (is_removing_ || replaced_.empty() || repository_.console.is_stopping ||
      repository_.env.main_loop().now() < replaced_.front().first)
    return;
  is_removing_ = true;
  errands_.add(
      [this, name = replaced_.front().second] { return repository_.destination.remove(name); },
      [this](const Result<>&) {
        is_removing_ = false;
        replaced_.pop_front();
        remove_some();
      });
}

}  // namespace banyan::backup
