#include "node/storage/spool.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/amounts.h"
#include "base/crc.h"
#include "node/clients/worker.h"

namespace banyan::node {
namespace {

constexpr std::uint64_t kSegmentBytes = 16UL * 1024 * 1024;  // less on a small disk
constexpr std::uint64_t kSegmentsPerDiskMin = 64;
constexpr std::uint64_t kSegmentsPerFactor = 32;  // they grow, so that few are open
constexpr std::size_t kWaitingParcelsMax = 4;
constexpr Duration kRetryPause = 1s, kWarningPeriod = 1min;

Result<> check_space(Files& files, std::uint64_t bytes) {
  const DiskSpace space = files.disk_space(".");
  if (space.size == 0) return fail("'dir' is in memory, or cannot be written");
  if (space.free >= bytes + space.size / Spool::kFreeShare) return {};
  return fail(fmt::format("the disk of 'dir' has only {} free",
                          memory_text(static_cast<std::int64_t>(space.free))));
}

// With the usual start of 0, any number of zeros would have the checksum 0.
std::uint64_t checksum_of(Bytes bytes) { return crc64(UINT64_MAX, bytes); }

}  // namespace

Result<> Parcel::Place::read(std::string& bytes) const {
  const std::lock_guard lock(segment->reading);
  File& file = *segment->source;
  TRY_DO(file.seek(at));
  for (std::size_t done = 0; done < bytes.size();) {
    TRY(const std::size_t count, file.read(bytes.data() + done, bytes.size() - done));
    if (count == 0) return fail(Errc::io, "a temporary file is shorter than what was written");
    done += count;
  }
  if (checksum_of(bytes) == checksum) return {};
  return fail("a temporary file in 'dir' is damaged: the disk did not return what was written");
}

Result<Chunk> Parcel::read() const {
  if (bytes_ != nullptr) return bytes_;
  std::string bytes(size_, '\0');
  TRY_DO(place_.read(bytes));
  return std::make_shared<const std::string>(std::move(bytes));
}

struct Spool::Batch {
  std::vector<std::pair<std::weak_ptr<Parcel>, Chunk>> parcels;
  std::vector<std::uint64_t> checksums;  // of the parcels
  std::uint64_t bytes = 0;
  std::shared_ptr<Parcel::Segment> segment;
  std::string new_path;  // set if the segment must be created
  Result<> outcome;
};

ParcelPtr Spool::make(std::string bytes) {
  struct Charged {
    store::Charge charge;
    std::string bytes;
  };
  const std::size_t held = heap_bytes(bytes);
  const auto charged = std::make_shared<Charged>(
      Charged{store::Charge(node_.keyspace().snapshots().memory(), held), std::move(bytes)});
  return std::make_shared<Parcel>(Chunk(charged, &charged->bytes));
}

ParcelPtr Spool::keep(std::string bytes) {
  ParcelPtr parcel = make(std::move(bytes));
  {
    const std::lock_guard lock(mutex_);
    while (!kept_.empty() && kept_.front().expired()) kept_.pop_front();
    kept_.emplace_back(parcel);
  }
  if (std::cmp_greater(node_.keyspace().snapshots().memory()->bytes(), room_.load()))
    node_.wake_main();
  return parcel;
}

ParcelPtr Spool::store(std::string bytes) {
  ParcelPtr parcel = make(std::move(bytes));
  stored_.emplace_back(parcel);
  write_next();
  return parcel;
}

// The kernel reports a failed write-back only to a sync, and its cache hides the loss for a while.
void Spool::verify(std::span<const ParcelPtr> parcels,
                   std::move_only_function<void(Result<>)> done) {
  std::vector<std::pair<Parcel::Place, std::size_t>> places;
  for (const ParcelPtr& parcel : parcels)
    if (parcel->is_on_disk()) places.emplace_back(parcel->place_, parcel->size());
  const auto check = [](const auto& all) -> Result<> {
    const Parcel::Segment* synced = nullptr;
    std::string bytes;
    for (const auto& [place, size] : all) {
      if (std::exchange(synced, place.segment.get()) != place.segment.get())
        TRY_DO(place.segment->source->sync());
      bytes.resize(size);
      TRY_DO(place.read(bytes));
    }
    return {};
  };
  const auto outcome = std::make_shared<Result<>>();
  disk_.offload([check, outcome, places = std::move(places)] { *outcome = check(places); },
                [outcome, done = std::move(done)]() mutable { done(std::move(*outcome)); });
}

bool Spool::has_caught_up() const {
  return trouble_.empty() && stored_.size() < kWaitingParcelsMax;
}

bool Spool::wants_more() const {
  const std::lock_guard lock(mutex_);
  return is_short_ && has_caught_up() && kept_.size() < kWaitingParcelsMax;
}

bool Spool::has_parcels_in_memory() {
  const std::lock_guard lock(mutex_);
  while (!kept_.empty() && kept_.front().expired()) kept_.pop_front();
  return !kept_.empty() || !stored_.empty() || is_writing_;
}

bool Spool::has_room_for(std::uint64_t bytes) const {
  return check_space(node_.env().files(), bytes).has_value();
}

void Spool::give_up(std::string why) {
  loss_ = std::move(why);
  ++losses_;
}

void Spool::on_turn(std::int64_t room, bool is_short) {
  room_ = room;
  is_short_ = is_short;
  write_next();
}

void Spool::fill(Batch& batch) {
  const auto add = [&batch](const std::weak_ptr<Parcel>& each) {
    const ParcelPtr parcel = each.lock();
    if (parcel == nullptr) return;
    batch.parcels.emplace_back(parcel, parcel->bytes_);
    batch.bytes += parcel->size();
  };
  for (; !stored_.empty() && batch.bytes < kBatchBytes; stored_.pop_front()) add(stored_.front());
  if (!is_short_) return;
  const auto first_kept = std::ssize(batch.parcels);
  const std::uint64_t most = batch.bytes + kBatchBytes;
  const std::lock_guard lock(mutex_);
  for (; !kept_.empty() && batch.bytes < most; kept_.pop_back()) add(kept_.back());
  std::reverse(batch.parcels.begin() + first_kept, batch.parcels.end());
}

// Each write begins when the one before has ended, so the disk sets the pace.
void Spool::write_next() {
  if (is_writing_ || is_idle() || node_.env().main_loop().now() < retry_at_) return;
  const auto batch = std::make_shared<Batch>();
  fill(*batch);
  if (batch->parcels.empty()) return;
  if (!is_last_open_ || segments_.back()->size >= segment_bytes()) {
    if (is_last_open_) segments_.back()->target.reset();
    close_unused();  // under fast writes, they would fill a small disk before the next tick
    segments_.push_back(std::make_shared<Parcel::Segment>());
    batch->new_path = fmt::format("temp-spool-{}-{}", node_.env().process_id(), ++segments_made_);
  }
  batch->segment = segments_.back();
  is_writing_ = is_last_open_ = true;
  disk_.start("spool");
  disk_.offload([batch, &files = node_.env().files()] { batch->outcome = write(files, *batch); },
                [this, batch] {
                  const Worker::Inside inside(node_.main_worker());
                  on_written(*batch);
                });
}

// Runs on the writing thread.
Result<> Spool::write(Files& files, Batch& batch) {
  TRY_DO(check_space(files, batch.bytes));
  Parcel::Segment& segment = *batch.segment;
  if (!batch.new_path.empty()) {
    TRY(segment.target, files.create(batch.new_path));
    Result<std::unique_ptr<File>> source = files.open_update(batch.new_path);
    TRY_DO(files.remove(batch.new_path));  // the file exists until it is closed
    TRY(segment.source, std::move(source));
  }
  for (const auto& [parcel, bytes] : batch.parcels) {
    batch.checksums.push_back(checksum_of(*bytes));
    TRY_DO(segment.target->write_all(*bytes));
  }
  return {};
}

void Spool::on_written(Batch& batch) {
  is_writing_ = false;
  const auto parcels = std::exchange(batch.parcels, {});
  const std::shared_ptr<Parcel::Segment> segment = std::move(batch.segment);
  if (!batch.outcome) {
    const Instant now = node_.env().main_loop().now();
    trouble_ = batch.outcome.error().describe();
    retry_at_ = now + kRetryPause;
    is_last_open_ = false;  // the position of its end is unknown
    for (const auto& [parcel, bytes] : parcels) stored_.push_back(parcel);
    if (now < next_warning_) return;
    next_warning_ = now + kWarningPeriod;
    return node_.logger().warning("Data in transit cannot be buffered on disk: {}.", trouble_);
  }
  trouble_.clear();
  for (std::size_t i = 0; i < parcels.size(); ++i) {
    const auto& [weak, bytes] = parcels[i];
    const std::uint64_t at = std::exchange(segment->size, segment->size + bytes->size());
    const ParcelPtr parcel = weak.lock();
    if (parcel == nullptr) continue;
    parcel->bytes_ = nullptr;
    parcel->place_ = {.segment = segment, .at = at, .checksum = batch.checksums[i]};
  }
  written_bytes_ += batch.bytes;
}

void Spool::tick() {
  std::erase_if(stored_, [](const std::weak_ptr<Parcel>& each) { return each.expired(); });
  // With nothing to write, there is no other way to learn that the disk works again.
  if (stored_.empty() && !is_writing_ && node_.env().main_loop().now() >= retry_at_)
    trouble_.clear();
  close_unused();
}

void Spool::close_unused() {
  if (!segments_.empty() && segments_.back().use_count() == 1) is_last_open_ = false;
  std::erase_if(segments_, [this](std::shared_ptr<Parcel::Segment>& segment) {
    if (segment.use_count() > 1) return false;
    // Closing the file frees its blocks, which may take long.
    disk_.offload([closed = std::move(segment)]() mutable { closed = nullptr; }, [] {});
    return true;
  });
}

std::uint64_t Spool::segment_bytes() const {
  return std::max(
      std::clamp<std::uint64_t>(disk_size_ / kSegmentsPerDiskMin, kBatchBytes, kSegmentBytes),
      disk_bytes() / kSegmentsPerFactor);
}

std::uint64_t Spool::disk_bytes() const {
  std::uint64_t sum = 0;
  for (const auto& segment : segments_) sum += segment->size;
  return sum;
}

}  // namespace banyan::node
