// ColdSegment: one of the scratch files in which values lie that have left the memory
// (docs/decisions/0089-cold-values-move-to-scratch-files.md).
//
// Vocabulary   A *cold* value is such a value, and its *record* is its encoded form. Its key stays
//              in the table as a *stub*, which is an Entry that has the *place* of the record. A
//              record is *live* while a stub names it. A *pin* keeps a segment readable.
// Layout       A record is followed by its checksum, which also depends on its place. Records are
//              appended to a *buffer*, which serves reads until it has been written.
// Invariants   A place is used only once. The segment exists as long as it has a stub or a pin.
// Threads      Any. Only one thread at a time may call write_buffer().
// Failure      A buffer that cannot be written stays in memory.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <utility>

#include "base/env.h"
#include "data/store/cold_place.h"

namespace banyan::store {

// The sums over all segments of a node.
struct ColdTotals {
  std::atomic<std::int64_t> values = 0, live_bytes = 0, buffer_bytes = 0;
  std::atomic<std::uint64_t> reads = 0, read_bytes = 0, writes = 0, written_bytes = 0;
  std::atomic<std::uint64_t> blocking_reads = 0;  // during which a worker has stood still
  std::atomic<std::int64_t> calls_in_progress = 0;
};

class ColdPin {
 public:
  explicit ColdPin(ColdSegment& segment);
  ColdPin(ColdPin&& other) noexcept : segment_(std::exchange(other.segment_, nullptr)) {}
  ColdPin& operator=(ColdPin&& other) noexcept {
    std::swap(segment_, other.segment_);
    return *this;
  }
  ~ColdPin();

  ColdSegment& operator*() const { return *segment_; }
  ColdSegment* operator->() const { return segment_; }

 private:
  ColdSegment* segment_;
};

class ColdSegment {
 public:
  static constexpr std::size_t kChecksumBytes = 8;

  // The number must not have been used before on this node.
  static ColdPin make(std::uint32_t number, std::shared_ptr<ColdTotals> totals);
  ColdSegment(const ColdSegment&) = delete;
  ColdSegment& operator=(const ColdSegment&) = delete;

  std::uint32_t number() const { return number_; }
  ColdTotals& totals() const { return *totals_; }
  std::uint32_t size() const { return end_; }
  std::uint32_t live_bytes() const { return static_cast<std::uint32_t>(counts_); }
  bool has_one_holder() const { return counts_ == kHolder; }
  // For Entry.
  void add_stub(std::uint32_t bytes);
  void remove_stub(std::uint32_t bytes);

  // A new buffer gets `buffer_bytes`, unless the record needs more.
  ColdPlace append(Bytes record, std::size_t buffer_bytes);
  // Makes the last buffer ready to be written.
  void close_buffer();
  bool has_closed_buffer() const;
  bool is_written() const { return written_ == end_; }
  // Writes the first buffer, which must be closed. It blocks. `create` is called for the first one.
  Result<> write_buffer(const std::function<Result<std::unique_ptr<ScratchFile>>()>& create);

  bool is_in_buffer(const ColdPlace& place) const { return place.offset >= written_; }
  // Reads one record with its checksum, or any range that is not in a buffer. It blocks.
  Result<> read(std::uint32_t offset, std::span<char> to) const;
  // The same without blocking, as Loop::start_read() says. The caller holds a pin meanwhile.
  void start_read(Loop& loop, std::uint32_t offset, std::span<char> to, Loop::OnRead done) const;
  // Checks what has been read from a place, and removes the checksum.
  static Result<> verify(const ColdPlace& place, std::string& record);

 private:
  friend class ColdPin;
  // counts_ has the number of stubs and pins in its upper half, and the live bytes in its lower.
  static constexpr std::uint64_t kHolder = std::uint64_t{1} << 32;

  struct Buffer {
    std::uint32_t offset = 0;
    std::size_t capacity = 0;  // in blocks
    std::unique_ptr<ScratchFile::Block[]> blocks;
    std::size_t used = 0;  // in bytes
    bool is_closed = false;

    char* data() const { return reinterpret_cast<char*>(blocks.get()); }
    std::size_t capacity_bytes() const { return capacity * ScratchFile::kBlockBytes; }
  };

  ColdSegment(std::uint32_t number, std::shared_ptr<ColdTotals> totals)
      : number_(number), totals_(std::move(totals)) {}
  ~ColdSegment();
  void release(std::uint64_t counts);
  void close_last();
  bool read_from_buffer(std::uint32_t offset, std::span<char> to) const;

  const std::uint32_t number_;
  const std::shared_ptr<ColdTotals> totals_;
  std::atomic<std::uint64_t> counts_ = 0;
  std::atomic<std::uint32_t> written_ = 0, end_ = 0;  // they change under the mutex
  mutable std::mutex mutex_;
  std::deque<Buffer> buffers_;         // under the mutex
  std::unique_ptr<ScratchFile> file_;  // null until the first write
};

inline ColdPin::ColdPin(ColdSegment& segment) : segment_(&segment) {
  segment.counts_ += ColdSegment::kHolder;
}
inline ColdPin::~ColdPin() {
  if (segment_ != nullptr) segment_->release(ColdSegment::kHolder);
}

}  // namespace banyan::store
