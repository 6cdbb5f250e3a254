#include "node/active/site_disk.h"

#include <cstdlib>

#include "node/clients/worker.h"
#include "node/storage/eviction.h"

namespace banyan::node {

// The journal must not take the memory that the writes of clients need. Within a budget, it gets
// what the other users leave, as data in transit do.
static std::size_t memory_for_journal(Node& node, const active::Shelf& shelf) {
  const std::int64_t wanted = node.settings().replication.active_backlog_bytes;
  const Eviction& eviction = node.eviction();
  if (!eviction.guard().is_on()) return static_cast<std::size_t>(wanted);
  const std::int64_t others = static_cast<std::int64_t>(node.env().allocated_bytes()) -
                              static_cast<std::int64_t>(shelf.heap_bytes());
  const std::int64_t spare = eviction.guard().is_short() ? 0 : eviction.budget().spare(others);
  return static_cast<std::size_t>(
      std::min(wanted, std::max(spare, eviction.budget().transit_min())));
}

SiteDisk::SiteDisk(Node& node) : node_(node) {
  thread_.start("journal");
  // An orderly shutdown would save a merge that is half done.
  shelf_->on_damage([&node] {
    node.logger().warning(
        "The journal of this site is damaged: the disk of {} did not return what was written. The "
        "server exits, so that no wrong data spread. Check the disk, and start the server again.",
        node.settings().persistence.directory);
    std::_Exit(1);
  });
  shelf_->set_limit(memory_for_journal(node, *shelf_));
}

bool SiteDisk::may_move() const {
  return node_.settings().replication.active_backlog_disk_bytes > 0 &&
         (!has_failed_ || node_.env().main_loop().precise_now() >= retries_at_);
}

// A snapshot and a rewritten append-only file each contain the journal, so room is left for both.
std::function<Result<>()> SiteDisk::move_of(const std::shared_ptr<active::Volume>& volume) const {
  return [volume, directory = node_.settings().persistence.directory,
          reserve = 2 * shelf_->disk_bytes() + node_.env().allocated_bytes()] {
    return volume->pages->move_to_disk(volume->used, directory, reserve);
  };
}

void SiteDisk::end_move(active::Volume& volume, const Result<>& result) {
  constexpr Duration kRetryPause = 5s;
  shelf_->end_move(volume, result.has_value());
  retries_at_ = node_.env().main_loop().precise_now() + kRetryPause;
  if (std::exchange(has_failed_, !result) == !result) return;
  if (result)
    return node_.logger().notice("The journal of this site can be written to disk again.");
  node_.logger().warning(
      "The journal of this site cannot be written to disk: {}. If it outgrows the memory that "
      "active-backlog-size allows, a site that lacks its writes will need a full copy.",
      result.error().describe());
}

void SiteDisk::move_some(std::size_t other_bytes) {
  shelf_->begin_round_of_checks();
  if (active::Volumes garbage = shelf_->take_garbage(); !garbage.empty())
    thread_.offload([garbage = std::move(garbage)]() mutable { garbage.clear(); }, [] {});
  if (is_moving_ || shelf_->excess(other_bytes) == 0 || !may_move()) return;
  std::shared_ptr<active::Volume> volume = shelf_->begin_move();
  if (volume == nullptr) return;
  is_moving_ = true;
  thread_.offload([volume] { volume->compute_checksums(); },
                  [this, volume] {
                    const Worker::Inside inside(node_.main_worker());
                    move(volume);
                  });
}

// The checks begin first, because readers get the bytes of the file before end_move() is called.
void SiteDisk::move(const std::shared_ptr<active::Volume>& volume) {
  volume->checksums.enable();
  const auto result = std::make_shared<Result<>>();
  thread_.offload([result, move = move_of(volume)] { *result = move(); },
                  [this, result, volume] {
                    const Worker::Inside inside(node_.main_worker());
                    is_moving_ = false;
                    end_move(*volume, *result);
                  });
}

bool SiteDisk::is_behind(std::size_t other_bytes) const {
  constexpr std::size_t kWaitingBytesMax = 16 * 1024 * 1024;
  return shelf_->excess(other_bytes) > kWaitingBytesMax && may_move();
}

void SiteDisk::catch_up(std::size_t other_bytes) {
  shelf_->begin_round_of_checks();
  while (is_behind(other_bytes))
    if (const std::shared_ptr<active::Volume> volume = shelf_->begin_move()) {
      volume->compute_checksums();
      volume->checksums.enable();
      end_move(*volume, move_of(volume)());
    }
  (void)shelf_->take_garbage();
}

void SiteDisk::tick() {
  shelf_->set_limit(memory_for_journal(node_, *shelf_));
  shelf_->sweep();
  const auto advise = [&](active::Volumes volumes, auto advice) {
    if (volumes.empty()) return;
    auto work = [volumes = std::move(volumes), advice] {
      for (const auto& volume : volumes) std::invoke(advice, *volume->pages);
    };
    thread_.offload(std::move(work), [] {});
  };
  advise(shelf_->take_idle(), &Pages::release);
  advise(shelf_->take_upcoming(), &Pages::read_ahead);
}

}  // namespace banyan::node
