#include "node/disk/segments.h"

#include <algorithm>

#include "commands/cold_record.h"

namespace banyan::node {

void Segments::set_limits(std::int64_t share, std::int64_t memory_limit) {
  share_ = share;
  buffer_bytes_ = std::clamp<std::int64_t>(std::min(memory_limit / 128, segment_bytes() / 4),
                                           32L * 1024, 1024L * 1024);
  buffers_max_ = std::clamp<std::int64_t>(memory_limit / 32, 4 * buffer_bytes_, 16L * 1024 * 1024);
  buffers_in_trouble_max_ = buffers_max_ + memory_limit / 10;
}

// More segments would let compaction choose better, but each of them needs a file descriptor.
std::int64_t Segments::segment_bytes() const {
  return std::min<std::int64_t>(share_ / 128, std::int64_t{1} << 31);
}

std::string Segments::trouble() const {
  const std::lock_guard lock(mutex_);
  return trouble_;
}

// Spilling may go a little beyond the capacity, so that a cache can evict and spill at once.
bool Segments::has_room() const {
  constexpr auto kRecordBytesMax = static_cast<std::int64_t>(commands::kColdBytesMax);
  return !has_trouble_ && file_bytes_ + kRecordBytesMax < share_ / 16 * 15 && room() > -share_ / 50;
}

persist::OwnedEntry Segments::spill(const store::Entry& entry) {
  if (!has_room()) return nullptr;
  std::string record;
  commands::append_cold_record(record, entry);
  return append(entry, record);
}

persist::OwnedEntry Segments::rewrite(const store::Entry& stub, Bytes record) {
  if (has_trouble_ && totals_->buffer_bytes >= buffers_in_trouble_max_) return nullptr;
  return append(stub, record);
}

persist::OwnedEntry Segments::append(const store::Entry& entry, Bytes record) {
  std::unique_lock lock(mutex_);
  if (segments_.empty() || segments_.back()->size() >= segment_bytes()) {
    close_buffer();
    segments_.push_back(store::ColdSegment::make(segments_made_++, totals_));
  }
  store::ColdSegment& open = *segments_.back();
  const std::uint32_t size_before = open.size();
  const store::ColdPlace place = open.append(record, static_cast<std::size_t>(buffer_bytes_));
  file_bytes_ += open.size() - size_before;
  if (std::ssize(record) >= buffer_bytes_) close_buffer();  // it may be all that is allowed to wait
  persist::OwnedEntry stub(store::Entry::make_stub(
      entry.key(),
      {place, entry.type(), entry.is_cold() ? entry.cold().encoding : entry.encoding()},
      entry.expiry()));
  stub->set_access(entry.access());
  has_appended_ = true;
  const bool has_work = size_before == 0 || open.has_closed_buffer();
  lock.unlock();
  if (has_work) start_writer();
  return stub;
}

std::optional<store::ColdPin> Segments::first_unwritten() const {
  const std::lock_guard lock(mutex_);
  const auto first =
      std::ranges::find_if(segments_, [](const auto& its) { return !its->is_written(); });
  if (first == segments_.end() || !(*first)->has_closed_buffer()) return std::nullopt;
  return store::ColdPin(**first);
}

void Segments::start_writer() {
  if (has_writer_.load(std::memory_order_relaxed) || !first_unwritten() ||
      has_writer_.exchange(true))
    return;
  env_.run_blocking([self = shared_from_this()] {
    while (self->write_next()) self->env_.main_loop().post([] {});
    self->has_writer_ = false;
    if (!self->has_trouble_) self->start_writer();  // a buffer may have been closed just now
  });
}

bool Segments::write_next() {
  const std::lock_guard writing(writing_);
  const std::optional<store::ColdPin> segment = first_unwritten();
  if (!segment) return false;
  const Result<> written = (*segment)->write_buffer([&] {
    return env_.files().create_scratch(".", static_cast<std::uint64_t>(segment_bytes()));
  });
  const std::lock_guard lock(mutex_);
  trouble_ = written ? "" : written.error().text();
  has_trouble_ = !written;
  if (!written) has_had_trouble_ = true;
  return written.has_value();
}

// The caller holds the mutex.
void Segments::close_buffer() {
  if (segments_.empty()) return;
  const std::uint32_t size = segments_.back()->size();
  segments_.back()->close_buffer();
  file_bytes_ += segments_.back()->size() - size;
}

void Segments::write_if_idle() {
  std::unique_lock lock(mutex_);
  if (!std::exchange(has_appended_, false)) close_buffer();
  lock.unlock();
  start_writer();
}

void Segments::flush() {
  std::unique_lock lock(mutex_);
  close_buffer();
  lock.unlock();
  while (write_next()) {
  }
}

// Closing a large file takes a while. A segment without live records is not worth writing, so a
// FLUSHALL also ends the trouble with a full disk.
void Segments::release_unused() {
  std::vector<store::ColdPin> unused;
  if (const std::lock_guard lock(mutex_); !segments_.empty()) {
    const store::ColdSegment* const open =
        has_trouble_ || share_ == 0 ? nullptr : &*segments_.back();
    for (store::ColdPin& segment : std::exchange(segments_, {})) {
      const bool is_unused = &*segment != open && segment->has_one_holder();
      if (is_unused) file_bytes_ -= segment->size();
      (is_unused ? unused : segments_).push_back(std::move(segment));
    }
    if (std::ranges::all_of(segments_, [](const auto& its) { return its->is_written(); })) {
      has_trouble_ = false;
      trouble_.clear();
    }
  }
  if (!unused.empty())
    env_.run_blocking([closed = std::move(unused)]() mutable { closed.clear(); });
}

// A segment that is half dead costs no more to compact than it gains. Fuller ones are taken only
// when spilling is about to run out of room, and none while much of the share is unused, unless the
// volume has once been full. While a compacted segment is still open, its room has not come back,
// so no other one is chosen.
std::vector<std::uint32_t> Segments::choose_victims() const {
  const std::lock_guard lock(mutex_);
  if (segments_.empty() || (file_bytes_ < share_ / 2 && !has_had_trouble_)) return {};
  const double live_share_max = file_bytes_ < share_ / 8 * 7 && !has_trouble_ ? 0.5 : 0.92;
  struct Candidate {
    double live_share;
    std::uint32_t number, live_bytes;
  };
  std::vector<Candidate> candidates;
  for (const store::ColdPin& segment : std::span(segments_).first(segments_.size() - 1)) {
    const std::uint32_t live = segment->live_bytes();
    const double live_share = static_cast<double>(live) / segment->size();
    if (live == 0 && file_bytes_ >= share_ / 16 * 15) return {};
    if (segment->is_written() && live > 0 && live_share <= live_share_max)
      candidates.push_back({live_share, segment->number(), live});
  }
  std::ranges::sort(candidates, {}, &Candidate::live_share);
  std::vector<std::uint32_t> victims;
  for (std::int64_t bytes = 0; const Candidate& candidate : candidates) {
    bytes += candidate.live_bytes;
    if (!victims.empty() && bytes > share_ / 25) break;
    if (has_trouble_ && totals_->buffer_bytes + bytes > buffers_in_trouble_max_) break;
    victims.push_back(candidate.number);
  }
  std::ranges::sort(victims);
  return victims;
}

}  // namespace banyan::node
