// Spool: keeps the bytes that are on their way to another server or to a file, in memory while
// there is room, and in temporary files otherwise.
//
// Vocabulary   A *parcel* is a string of such bytes. Its holder keeps the parcels in the order that
//              it needs, and need not know where they are. A *segment* is one of the files. It has
//              no name, so it ends with the process.
// How it works Transit tells the spool when memory is short. The spool then writes the newest
//              parcels, since they will be needed last. A segment is closed when its last parcel is
//              gone.
// Invariants   A parcel leaves memory only after it has been written. While it is in memory, it is
//              charged as TransferMemory. The segments leave a twentieth of the disk free. What
//              is read from a segment is compared with a checksum that has stayed in memory.
// Threads      keep(): any worker. The rest: the main worker's. A thread of its own writes, and the
//              main worker reads.
// Failure      If a write fails, its parcels stay in memory, and trouble() says why. The spool
//              tries again after a second. A parcel that cannot be read, or is damaged, is lost:
//              its holder ends the transfer, and must not read it again.
#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

#include "node/storage/disk_thread.h"

namespace banyan::node {

using Chunk = std::shared_ptr<const std::string>;

// What the allocator has set aside for the text.
inline std::size_t heap_bytes(const std::string& text) {
  const bool is_inline = text.capacity() == std::string().capacity();
  return is_inline ? 0 : encodings::allocation_class(text.capacity() + 1);
}

class Parcel {
 public:
  explicit Parcel(Chunk bytes) : size_(bytes->size()), bytes_(std::move(bytes)) {}

  std::size_t size() const { return size_; }
  bool is_on_disk() const { return bytes_ == nullptr; }
  Result<Chunk> read() const;

 private:
  friend class Spool;
  struct Segment {
    std::unique_ptr<File> target, source;  // the first is the writing thread's
    std::mutex reading;                    // guards the position of `source`
    std::uint64_t size = 0;                // the main worker's
  };
  struct Place {
    std::shared_ptr<Segment> segment;
    std::uint64_t at = 0, checksum = 0;

    Result<> read(std::string& bytes) const;  // as many as `bytes` has
  };

  const std::size_t size_;
  Chunk bytes_;  // null: they are in the segment
  Place place_;
};
using ParcelPtr = std::shared_ptr<Parcel>;

class Spool {
 public:
  // A good size for a parcel: reading it takes the main worker about 100 µs.
  static constexpr std::size_t kParcelBytes = 256UL * 1024;
  static constexpr int kFreeShare = 20;  // one in so many bytes of the disk stays free

  explicit Spool(Node& node) : node_(node), disk_(node) {}

  // The parcel stays in memory unless memory becomes short.
  ParcelPtr keep(std::string bytes);
  // The parcel goes to disk as soon as possible.
  ParcelPtr store(std::string bytes);
  // Syncs those of the parcels that are on disk and reads them back, for a holder that is about to
  // give up something for them. `done` runs on the main loop.
  void verify(std::span<const ParcelPtr> parcels, std::move_only_function<void(Result<>)> done);
  // Whether the disk has dealt with nearly all that it was given. A holder that can wait makes more
  // parcels for the disk only then.
  bool has_caught_up() const;
  bool is_short() const { return is_short_; }
  // Whether memory is short although nothing is left to write. A holder should then turn what else
  // it holds into parcels.
  bool wants_more() const;
  // Whether `dir` is on a disk with room for so many bytes.
  bool has_room_for(std::uint64_t bytes) const;
  const std::string& trouble() const { return trouble_; }  // empty: the last write succeeded

  // Asks the holders to end the transfers that do not advance. Each of them notices that by
  // comparing losses() with an earlier value.
  void give_up(std::string why);
  std::uint64_t losses() const { return losses_; }
  const std::string& loss() const { return loss_; }  // the last reason

  // Memory is short while the parcels and other transfers hold more than `room`.
  void on_turn(std::int64_t room, bool is_short);
  void tick();
  bool has_parcels_in_memory();
  bool is_idle() const { return stored_.empty() && !is_short_; }
  std::uint64_t disk_bytes() const;
  std::uint64_t written_bytes() const { return written_bytes_; }  // since the start
  // The size of a segment, which is the unit in which the disk is given back.
  std::uint64_t segment_bytes() const;
  void set_disk_size(std::uint64_t bytes) { disk_size_ = bytes; }
  DiskThread& thread() { return disk_; }

 private:
  static constexpr std::size_t kBatchBytes = 1024UL * 1024;
  struct Batch;

  ParcelPtr make(std::string bytes);
  void write_next();
  void close_unused();
  void fill(Batch& batch);
  static Result<> write(Files& files, Batch& batch);
  void on_written(Batch& batch);

  Node& node_;
  DiskThread disk_;
  mutable std::mutex mutex_;
  std::deque<std::weak_ptr<Parcel>> kept_;  // under the mutex; in memory, the oldest first
  std::atomic<std::int64_t> room_ = INT64_MAX;
  std::deque<std::weak_ptr<Parcel>> stored_;                // wait for the disk
  std::vector<std::shared_ptr<Parcel::Segment>> segments_;  // the last one may be open
  bool is_short_ = false, is_writing_ = false, is_last_open_ = false;
  std::string trouble_, loss_;
  Instant retry_at_{}, next_warning_{};
  std::uint64_t losses_ = 0, written_bytes_ = 0, segments_made_ = 0, disk_size_ = 0;
};

}  // namespace banyan::node
