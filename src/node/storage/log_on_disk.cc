#include "node/storage/log_on_disk.h"

#include <algorithm>
#include <array>

namespace banyan::node {

log::Offset LogOnDisk::first() const {
  const log::Offset in_memory = log_.window().first;
  return is_empty() ? in_memory : std::min(in_memory, parts_.front().start);
}

void LogOnDisk::take_until(log::Offset end) {
  constexpr std::size_t kLogPartBytes = Spool::kParcelBytes - 1;  // a string has one byte more
  if (reader_ == nullptr || reader_->is_cut_off()) {
    parts_.clear();
    // Another worker may trim the log between these two calls; then the next turn tries again.
    reader_ = log::Reader::open(log_, log_.window().first);
    if (reader_ == nullptr) return;
    ++beginnings_;
  }
  while (std::cmp_greater_equal(end - reader_->position(), kLogPartBytes) &&
         spool_.has_caught_up()) {
    const log::Offset start = reader_->position();
    std::array<Bytes, 8> pieces;
    std::string bytes;
    bytes.reserve(kLogPartBytes);
    for (const Bytes piece : std::span(pieces).first(reader_->read(pieces, kLogPartBytes)))
      bytes += piece;
    CHECK(bytes.size() == kLogPartBytes);
    reader_->advance(bytes.size());
    parts_.push_back({start, spool_.store(std::move(bytes))});
  }
}

void LogOnDisk::drop_before(log::Offset needed) {
  if (is_empty()) parts_.clear();
  while (!parts_.empty() &&
         parts_.front().start + static_cast<std::int64_t>(parts_.front().parcel->size()) <= needed)
    parts_.pop_front();
  if (reader_ != nullptr && (reader_->is_cut_off() || reader_->position() <= needed))
    reader_.reset();
}

std::unique_ptr<LogCursor> LogCursor::open(LogOnDisk& disk, log::Offset from) {
  auto cursor = std::make_unique<LogCursor>(disk, from);
  cursor->beginning_ = disk.beginnings_;
  if (disk.holds(from)) return cursor;
  cursor->reader_ = log::Reader::open(disk.log_, from);
  return cursor->reader_ == nullptr ? nullptr : std::move(cursor);
}

bool LogCursor::is_cut_off() const {
  if (reader_ != nullptr) return reader_->is_cut_off();
  return beginning_ != disk_.beginnings_ || !disk_.holds(position_);
}

std::int64_t LogCursor::lag_in_memory() const {
  if (reader_ != nullptr) return reader_->lag_bytes();
  return is_cut_off() ? 0 : disk_.lag_bytes();
}

void LogCursor::leave_memory() {
  if (reader_ == nullptr || !disk_.holds(position_) || reader_->is_cut_off()) return;
  reader_.reset();
  beginning_ = disk_.beginnings_;
}

Result<std::size_t> LogCursor::read(std::span<Bytes> pieces, std::size_t max_bytes) {
  if (reader_ != nullptr) [[likely]]
    return reader_->read(pieces, max_bytes);
  if (is_cut_off()) return 0;
  if (chunk_ == nullptr) {
    std::deque<LogOnDisk::Part>& parts = disk_.parts_;
    const auto next = std::ranges::upper_bound(parts, position_, {}, &LogOnDisk::Part::start);
    chunk_start_ = std::prev(next)->start;
    Result<Chunk> chunk = std::prev(next)->parcel->read();
    if (!chunk) parts.erase(parts.begin(), next);
    TRY(chunk_, std::move(chunk));
  }
  pieces[0] = Bytes(*chunk_).substr(static_cast<std::size_t>(position_ - chunk_start_), max_bytes);
  return 1;
}

void LogCursor::advance(std::size_t bytes) {
  position_ += static_cast<std::int64_t>(bytes);
  if (reader_ != nullptr) [[likely]]
    return reader_->advance(bytes);
  if (std::cmp_less(position_ - chunk_start_, chunk_->size())) return;
  chunk_ = nullptr;
  if (!disk_.holds(position_)) reader_ = log::Reader::open(disk_.log_, position_);
}

}  // namespace banyan::node
