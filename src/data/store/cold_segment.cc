#include "data/store/cold_segment.h"

#include <algorithm>

#include "base/check.h"
#include "base/crc.h"

namespace banyan::store {
namespace {

// A record that the disk returns for another place does not pass, and neither do zeros.
std::uint64_t checksum_at(std::uint64_t crc, const ColdPlace& place) {
  return crc ^ ((place.id() + 1) * 0x9e3779b97f4a7c15);
}

}  // namespace

std::uint64_t ColdPlace::id() const { return std::uint64_t{segment->number()} << 32 | offset; }

ColdPin ColdSegment::make(std::uint32_t number, std::shared_ptr<ColdTotals> totals) {
  return ColdPin(*new ColdSegment(number, std::move(totals)));
}

ColdSegment::~ColdSegment() {
  for (const Buffer& buffer : buffers_)
    totals_->buffer_bytes -= static_cast<std::int64_t>(buffer.capacity_bytes());
}

void ColdSegment::release(std::uint64_t counts) {
  if (counts_.fetch_sub(counts) == counts) delete this;
}

void ColdSegment::add_stub(std::uint32_t bytes) {
  counts_ += kHolder + bytes;
  ++totals_->values;
  totals_->live_bytes += bytes;
}

void ColdSegment::remove_stub(std::uint32_t bytes) {
  --totals_->values;
  totals_->live_bytes -= bytes;
  release(kHolder + bytes);
}

ColdPlace ColdSegment::append(Bytes record, std::size_t buffer_bytes) {
  const std::size_t size = record.size() + kChecksumBytes;
  const std::uint64_t crc = crc64(UINT64_MAX, record);
  const std::lock_guard lock(mutex_);
  if (!buffers_.empty() && buffers_.back().used + size > buffers_.back().capacity_bytes())
    close_last();
  if (buffers_.empty() || buffers_.back().is_closed) {
    const std::size_t blocks = ScratchFile::blocks_for(std::max(size, buffer_bytes));
    buffers_.push_back({.offset = end_,
                        .capacity = blocks,
                        .blocks = std::make_unique_for_overwrite<ScratchFile::Block[]>(blocks)});
    totals_->buffer_bytes += static_cast<std::int64_t>(buffers_.back().capacity_bytes());
  }
  Buffer& buffer = buffers_.back();
  CHECK(std::uint64_t{end_} + size + ScratchFile::kBlockBytes <= UINT32_MAX);
  const ColdPlace place{this, end_, static_cast<std::uint32_t>(size)};
  char* const end = std::ranges::copy(record, buffer.data() + buffer.used).out;
  store_to(end, checksum_at(crc, place));
  buffer.used += size;
  end_ += place.size;
  return place;
}

void ColdSegment::close_last() {
  Buffer& buffer = buffers_.back();
  if (std::exchange(buffer.is_closed, true)) return;
  const std::size_t padding =
      ScratchFile::blocks_for(buffer.used) * ScratchFile::kBlockBytes - buffer.used;
  std::fill_n(buffer.data() + buffer.used, padding, '\0');
  buffer.used += padding;
  end_ += static_cast<std::uint32_t>(padding);
}

void ColdSegment::close_buffer() {
  const std::lock_guard lock(mutex_);
  if (!buffers_.empty()) close_last();
}

bool ColdSegment::has_closed_buffer() const {
  const std::lock_guard lock(mutex_);
  return !buffers_.empty() && buffers_.front().is_closed;
}

Result<> ColdSegment::write_buffer(
    const std::function<Result<std::unique_ptr<ScratchFile>>()>& create) {
  std::unique_lock lock(mutex_);
  const Buffer& buffer = buffers_.front();  // appending to a deque does not move it
  CHECK(buffer.is_closed && buffer.offset == written_);
  lock.unlock();
  ++totals_->calls_in_progress;
  const Result<> written = [&]() -> Result<> {
    if (file_ == nullptr) {
      TRY(file_, create());
    }
    return file_->write_at(buffer.offset,
                           {buffer.blocks.get(), ScratchFile::blocks_for(buffer.used)});
  }();
  ++totals_->writes;
  --totals_->calls_in_progress;
  TRY_DO(written);
  totals_->written_bytes += buffer.used;
  totals_->buffer_bytes -= static_cast<std::int64_t>(buffer.capacity_bytes());
  lock.lock();
  written_ += static_cast<std::uint32_t>(buffer.used);
  const Buffer freed_without_lock = std::move(buffers_.front());
  buffers_.pop_front();
  lock.unlock();
  return {};
}

bool ColdSegment::read_from_buffer(std::uint32_t offset, std::span<char> to) const {
  if (offset < written_) return false;
  const std::lock_guard lock(mutex_);
  if (offset < written_) return false;
  const Buffer& buffer =
      *std::prev(std::ranges::upper_bound(buffers_, offset, {}, &Buffer::offset));
  CHECK(offset - buffer.offset + to.size() <= buffer.used);
  std::copy_n(buffer.data() + (offset - buffer.offset), to.size(), to.data());
  return true;
}

Result<> ColdSegment::read(std::uint32_t offset, std::span<char> to) const {
  if (read_from_buffer(offset, to)) return {};
  ++totals_->calls_in_progress;
  Result<> done = file_->read_at(offset, to);
  ++totals_->reads;
  totals_->read_bytes += to.size();
  --totals_->calls_in_progress;
  return done;
}

void ColdSegment::start_read(Loop& loop, std::uint32_t offset, std::span<char> to,
                             Loop::OnRead done) const {
  if (offset >= written_) return done(false);
  ++totals_->calls_in_progress;
  loop.start_read(*file_, offset, to,
                  [this, size = to.size(), done = std::move(done)](bool is_read) mutable {
                    totals_->reads += is_read ? 1 : 0;
                    totals_->read_bytes += is_read ? size : 0;
                    --totals_->calls_in_progress;
                    done(is_read);
                  });
}

Result<> ColdSegment::verify(const ColdPlace& place, std::string& record) {
  CHECK(record.size() == place.size);
  const std::size_t size = record.size() - kChecksumBytes;
  const auto stored = load<std::uint64_t>(record.data() + size);
  record.resize(size);
  if (stored == checksum_at(crc64(UINT64_MAX, record), place)) return {};
  return fail(Errc::io, "the disk did not return what was written");
}

}  // namespace banyan::store
