// A reply refers to a large stored string instead of copying it, so that slow readers do not each
// hold a copy. The kernel still copies the bytes: vmsplice() does not report when it has finished
// with a page, and MSG_ZEROCOPY does not work with TLS.
#include "resp/output.h"

#include <algorithm>

#include "base/blob.h"
#include "base/check.h"
#include "base/spare_room.h"

namespace banyan::resp {
namespace {

// Chunks double from kChunkMin to kChunkMax, so that small talk costs little and a large reply
// few allocations; what a batch leaves behind is kept if it is at most kChunkKept.
constexpr std::size_t kChunkMin = 1024;
constexpr std::size_t kChunkMax = 64 * 1024;
constexpr std::size_t kChunkKept = 16 * 1024;
constexpr std::size_t kSealedKept = 16;
// A body behind a gap is moved to close it when it is at most this long: cheaper than one more
// piece for writev().
constexpr std::size_t kMoveMax = 1024;

}  // namespace

void Output::append_split(Bytes bytes) {
  if (is_cut_before(bytes.size())) return;
  if (const std::size_t fits = room(); fits != 0) {
    std::memcpy(write_, bytes.data(), fits);
    write_ += fits;
    bytes.remove_prefix(fits);
  }
  add_chunk(bytes.size());
  std::memcpy(write_, bytes.data(), bytes.size());
  write_ += bytes.size();
}

void Output::append_shared(Bytes bytes, Blob& blob) {
  if (is_cut_before(bytes.size())) return;
  if (chunk_ == nullptr) begin_chunk(kChunkMin);
  seal(nullptr);
  begin_ = write_;
  blob.hold();
  char* const begin = blob.data() + (bytes.data() - blob.data());
  sealed_.push_back({begin, begin + bytes.size(), nullptr, nullptr, &blob});
  sealed_bytes_ += bytes.size();
  chunk_bytes_ += blob.capacity;
}

void Output::add_chunk(std::size_t size_min) {
  if (is_cut_before(size_min)) {
    CHECK(size_min <= kChunkMin);  // only short things are reserved
    write_ = begin_;
    return;
  }
  const std::size_t now = static_cast<std::size_t>(limit_ - chunk_);
  const std::size_t usual = std::clamp(now * 2, kChunkMin, kChunkMax);
  if (chunk_ != nullptr) seal(chunk_);
  begin_chunk(std::max(usual, size_min));
}

// Whether the output is cut, or has to be now because it may not hold `more` bytes. The chunks
// before the cut stay as they are for rollback().
bool Output::is_cut_before(std::size_t more) {
  if (is_cut()) return true;
  const std::size_t bytes = size() + more;
  if (owner_ == nullptr || bytes <= kAskedFrom || owner_->may_hold(bytes)) return false;
  if (chunk_ == nullptr) begin_chunk(kChunkMin);
  seal(chunk_);
  begin_chunk(kChunkMin);
  cut_at_ = sealed_.size();
  return true;
}

void Output::begin_chunk(std::size_t size) {
  chunk_ = new char[size];
  begin_ = write_ = chunk_;
  limit_ = chunk_ + size;
  chunk_bytes_ += size;
}

// The last segment becomes a sealed one; `chunk` is what it shall own. The caller sets a new last.
void Output::seal(char* chunk) {
  sealed_.push_back({begin_, write_, limit_, chunk});
  sealed_bytes_ += last_size();
}

void Output::free_chunk(char* chunk, const char* limit) {
  if (chunk == nullptr) return;
  chunk_bytes_ -= static_cast<std::size_t>(limit - chunk);
  delete[] chunk;
}

void Output::free_segment(const Segment& segment) {
  if (segment.blob == nullptr) return free_chunk(segment.chunk, segment.limit);
  chunk_bytes_ -= segment.blob->capacity;
  segment.blob->drop();
}

std::size_t Output::shared_bytes() const {
  std::size_t bytes = 0;
  for (std::size_t i = sealed_first_; i < sealed_.size(); ++i)
    if (sealed_[i].blob != nullptr) bytes += sealed_[i].blob->capacity;
  return bytes;
}

std::size_t Output::pieces(std::span<Bytes> pieces) const {
  std::size_t count = 0;
  for (std::size_t i = sealed_first_; i < sealed_.size() && count < pieces.size(); ++i) {
    const Segment& segment = sealed_[i];
    if (segment.begin != segment.end) pieces[count++] = Bytes(segment.begin, segment.end);
  }
  if (count < pieces.size() && begin_ != write_) pieces[count++] = Bytes(begin_, write_);
  return count;
}

std::string Output::text() const {
  std::string all;
  all.reserve(size());
  for (std::size_t i = sealed_first_; i < sealed_.size(); ++i)
    all.append(sealed_[i].begin, sealed_[i].end);
  all.append(begin_, write_);
  return all;
}

void Output::consume(std::size_t size) {
  CHECK(size <= this->size());
  if (!sealed_.empty()) drop_sealed(size);
  begin_ += size;
  if (begin_ != write_ || !sealed_.empty()) return;
  if (static_cast<std::size_t>(limit_ - chunk_) > kChunkKept) return release();
  begin_ = write_ = chunk_;
}

// Takes what it can of `size` from the sealed segments and subtracts it.
void Output::drop_sealed(std::size_t& size) {
  for (; sealed_first_ < sealed_.size(); ++sealed_first_) {
    Segment& segment = sealed_[sealed_first_];
    const auto here = static_cast<std::size_t>(segment.end - segment.begin);
    const std::size_t taken = std::min(size, here);
    segment.begin += taken;
    size -= taken;
    sealed_bytes_ -= taken;
    if (taken < here) return forget_sent_segments();
    free_segment(segment);
  }
  sealed_.clear();
  if (sealed_.capacity() > kSealedKept) free_spare_room(sealed_);
  sealed_first_ = 0;
}

// A connection that always has something left to send must not keep a list of all it ever sent.
void Output::forget_sent_segments() {
  if (sealed_first_ < kSealedKept || sealed_first_ < sealed_.size() / 2) return;
  sealed_.erase(sealed_.begin(), sealed_.begin() + static_cast<std::ptrdiff_t>(sealed_first_));
  sealed_first_ = 0;
}

void Output::release() {
  for (; sealed_first_ < sealed_.size(); ++sealed_first_) free_segment(sealed_[sealed_first_]);
  free_chunk(chunk_, limit_);
  begin_ = write_ = limit_ = chunk_ = nullptr;
  std::vector<Segment>().swap(sealed_);  // an assignment would keep the capacity
  sealed_first_ = sealed_bytes_ = 0;
  cut_at_ = kNotCut;
}

void Output::rollback(Mark mark) {
  CHECK(mark.sealed <= sealed_.size() && mark.sealed >= sealed_first_);
  if (mark.sealed >= cut_at_) return;
  cut_at_ = kNotCut;
  while (sealed_.size() > mark.sealed) {
    const Segment& segment = sealed_.back();
    if (segment.blob != nullptr) {  // the segment in front of it is taken back next
      sealed_bytes_ -= static_cast<std::size_t>(segment.end - segment.begin);
      free_segment(segment);
      sealed_.pop_back();
      continue;
    }
    if (segment.chunk != nullptr) {
      free_chunk(chunk_, limit_);
      chunk_ = segment.chunk;
    }
    begin_ = segment.begin;
    limit_ = segment.limit;
    write_ = segment.end;
    sealed_bytes_ -= last_size();
    sealed_.pop_back();
  }
  // A mark from before the first chunk.
  write_ = mark.write != nullptr ? mark.write : begin_;
}

std::size_t Output::size_in_segments_since(Mark mark) const {
  CHECK(mark.sealed <= sealed_.size() && mark.sealed >= sealed_first_);
  if (is_cut()) return 0;  // none of it will be sent
  std::size_t size = last_size();
  for (std::size_t i = mark.sealed; i < sealed_.size(); ++i)
    size += static_cast<std::size_t>(sealed_[i].end - sealed_[i].begin);
  const char* begin = mark.sealed < sealed_.size() ? sealed_[mark.sealed].begin : begin_;
  // A mark from before the first chunk.
  return mark.write == nullptr ? size : size - static_cast<std::size_t>(mark.write - begin);
}

Output::Gap Output::begin_gap() {
  reserve(kGapMax);
  if (is_cut()) return {0};
  seal(nullptr);
  begin_ = write_ = write_ + kGapMax;
  return {sealed_.size()};
}

void Output::fill_gap(Gap gap, Bytes header) {
  if (gap.segment == 0) return;  // it was begun behind a cut
  CHECK(header.size() <= kGapMax && gap.segment > sealed_first_ && gap.segment <= sealed_.size());
  const bool is_last = gap.segment == sealed_.size();
  char*& begin = is_last ? begin_ : sealed_[gap.segment].begin;
  begin -= header.size();
  std::memcpy(begin, header.data(), header.size());
  if (!is_last) {
    sealed_bytes_ += header.size();
    return;
  }
  if (last_size() > kMoveMax) return;
  const Segment before = sealed_.back();
  const std::size_t size = last_size();
  std::memmove(before.end, begin_, size);
  begin_ = before.begin;
  write_ = before.end + size;
  sealed_bytes_ -= static_cast<std::size_t>(before.end - before.begin);
  sealed_.pop_back();
}

}  // namespace banyan::resp
