// Shelf: the memory of a node's journal, in volumes that can be moved to disk.
//
// A moved volume is a mapping of a file, so the merge need not know where a section lies. The files
// have no names and end with the process, since snapshots and the append-only file store the
// journal anyway. Whoever reads a volume checks those bytes (checksums.h).
//
// How it works An Appender fills one volume after another. The first volumes come from the heap, so
//              a short journal costs no system calls. Further ones are Pages (base/pages.h), which
//              keep their address when they are moved, so views of them stay valid. The shelf frees
//              a volume when it holds the only reference to it.
// Threads      None. The owner may move and release Pages on another thread.
// Failure      A volume that cannot be moved stays in memory. A read error ends the process.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "base/pages.h"
#include "protocols/active/journal/checksums.h"

namespace banyan::active {

struct Volume {
  enum class State : std::uint8_t { open, full, moving, on_disk };

  explicit Volume(std::shared_ptr<const Checksums::Shared> shared) : checksums(std::move(shared)) {}
  char* data() const { return pages != nullptr ? pages->data() : heap.get(); }
  bool is_on_disk() const { return state == State::on_disk; }
  void note_read() { rounds_left = 3; }
  void compute_checksums() { checksums.compute({data(), used}); }

  Checksums checksums;
  std::unique_ptr<char[]> heap{};  // NOLINT(modernize-avoid-c-arrays): its size varies
  std::unique_ptr<Pages> pages{};
  std::size_t capacity = 0, used = 0;
  State state = State::open;
  unsigned rounds_left = 0;  // calls of Shelf::take_idle() until it counts as idle
  bool is_walked = false;    // a reader has gone through it in order since Shelf::take_upcoming()
  // Shelf::take_upcoming() has returned the volume, and it has not been idle since.
  bool is_upcoming = false;
};
using Volumes = std::vector<std::shared_ptr<Volume>>;

class Shelf {
 public:
  // Until this is called, all volumes come from the heap.
  void use_pages(MakePages make) { make_pages_ = make; }
  // Volumes are moved before the journal takes more memory than this.
  void set_limit(std::size_t bytes) { limit_ = bytes; }
  std::size_t limit() const { return limit_; }

  void on_damage(std::function<void()> end) { checks_->on_damage = std::move(end); }
  void begin_round_of_checks() { ++checks_->round; }
  // Checks a view that was kept beyond its round. It may also be one of any other memory.
  void check(Bytes view) const;

  std::size_t heap_bytes() const { return heap_bytes_ + Checksums::memory_for(disk_bytes_); }
  // Counts only the pages that are still in memory.
  std::size_t page_bytes() const { return page_bytes_; }
  std::size_t disk_bytes() const { return disk_bytes_; }

  // Returns how many bytes should be moved. `other_bytes` is other memory that counts towards the
  // limit.
  std::size_t excess(std::size_t other_bytes) const;
  // Returns the oldest volume that can be moved, or null. The caller computes and enables its
  // checksums, moves it, and then calls end_move().
  std::shared_ptr<Volume> begin_move();
  void end_move(Volume& volume, bool has_moved);

  // Frees the volumes that are no longer referenced. Those with Pages are left for take_garbage().
  void sweep();
  Volumes take_garbage() { return std::exchange(garbage_, {}); }
  // Returns the volumes on disk that have not been read during the last few calls, but were before.
  // The caller releases their memory.
  Volumes take_idle();
  // Returns the volumes on disk that a sequential reader will need soon. The caller starts a
  // read-ahead for them, so that the reader does not wait for the disk.
  Volumes take_upcoming();

 private:
  friend class Appender;
  std::shared_ptr<Volume> open_volume(std::size_t least);
  std::size_t& bytes_of_kind(const Volume& volume);

  MakePages make_pages_ = nullptr;
  std::size_t limit_ = SIZE_MAX;
  std::list<std::shared_ptr<Volume>> volumes_;                       // the oldest first
  std::map<const char*, const Volume*, std::greater<>> by_address_;  // those with Pages
  const std::shared_ptr<Checksums::Shared> checks_ = std::make_shared<Checksums::Shared>();
  Volumes garbage_;
  std::size_t heap_bytes_ = 0, page_bytes_ = 0, disk_bytes_ = 0;
  std::size_t movable_bytes_ = 0;  // the part of page_bytes_ that can be moved
};

class Appender {
 public:
  explicit Appender(Shelf& shelf) : shelf_(shelf) {}
  Appender(const Appender&) = delete;
  ~Appender() { close(); }

  // Returns room in volume(), aligned for numbers. It may be written until the next call.
  char* allocate(std::size_t size);
  // Shortens the last allocation so that it ends at `end`. The next one reuses the rest.
  void take_back(const char* end) { open_->used = static_cast<std::size_t>(end - open_->data()); }
  bool has_room(std::size_t size) const;
  const std::shared_ptr<Volume>& volume() const { return open_; }
  void close();

 private:
  Shelf& shelf_;
  std::shared_ptr<Volume> open_;
};

}  // namespace banyan::active
