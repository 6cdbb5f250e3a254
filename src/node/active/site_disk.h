// SiteDisk: moves volumes of the journal to disk when it outgrows active-backlog-size
// (protocols/active/journal/shelf.h).
//
// Threads   The main worker's thread, inside the gate. A separate thread waits for the disk.
// Failure   A failed move is logged, and retried some seconds later. In the meantime the journal
//           grows in memory, until the site trims it. If the disk returns other bytes than it was
//           given, the process logs that and exits with status 1.
#pragma once

#include "node/storage/disk_thread.h"
#include "protocols/active/journal/shelf.h"

namespace banyan::node {

class SiteDisk {
 public:
  explicit SiteDisk(Node& node);

  const std::shared_ptr<active::Shelf>& shelf() const { return shelf_; }
  // In these calls, `other_bytes` is memory outside the shelf that counts towards the backlog.
  void move_some(std::size_t other_bytes);  // in each turn
  // Used while data are loaded. If the moves to disk are lagging, it blocks until they catch up.
  void catch_up(std::size_t other_bytes);
  // Returns true if the disk works but is lagging. Any work that can wait should then wait.
  bool is_behind(std::size_t other_bytes) const;
  void tick();

 private:
  bool may_move() const;
  std::function<Result<>()> move_of(const std::shared_ptr<active::Volume>& volume) const;
  void move(const std::shared_ptr<active::Volume>& volume);
  void end_move(active::Volume& volume, const Result<>& result);

  Node& node_;
  const std::shared_ptr<active::Shelf> shelf_ = std::make_shared<active::Shelf>();
  DiskThread thread_{node_};
  bool is_moving_ = false, has_failed_ = false;
  Instant retries_at_{};
};

}  // namespace banyan::node
