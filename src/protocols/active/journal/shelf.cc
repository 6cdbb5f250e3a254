#include "protocols/active/journal/shelf.h"

#include <algorithm>

namespace banyan::active {

constexpr std::size_t kVolumeBytesMin = 16 * 1024, kVolumeBytesMax = 8 * 1024 * 1024;
constexpr std::size_t kHeapVolumesBytesMax = 32 * 1024 * 1024;

static std::size_t aligned(std::size_t size) { return (size + 7) / 8 * 8; }

std::size_t& Shelf::bytes_of_kind(const Volume& volume) {
  return volume.pages == nullptr ? heap_bytes_ : volume.is_on_disk() ? disk_bytes_ : page_bytes_;
}

// A volume that is made for one large section gets some spare room, because a merge may remove the
// end of the section and append it again.
std::shared_ptr<Volume> Shelf::open_volume(std::size_t least) {
  sweep();
  const std::size_t total = heap_bytes_ + page_bytes_ + disk_bytes_;
  auto volume = std::make_shared<Volume>(checks_);
  volume->capacity =
      std::max(std::clamp(total / 8, kVolumeBytesMin, kVolumeBytesMax), least + least / 16);
  if (make_pages_ != nullptr &&
      heap_bytes_ + volume->capacity > std::min(limit_ / 4, kHeapVolumesBytesMax))
    volume->pages = make_pages_(volume->capacity);
  if (volume->pages == nullptr)  // NOLINTNEXTLINE(modernize-avoid-c-arrays): its size varies
    volume->heap = std::make_unique_for_overwrite<char[]>(volume->capacity);
  if (volume->pages != nullptr) by_address_[volume->data()] = volume.get();
  bytes_of_kind(*volume) += volume->capacity;
  return volumes_.emplace_back(std::move(volume));
}

void Shelf::check(Bytes view) const {
  if (const auto found = by_address_.lower_bound(view.data()); found != by_address_.end())
    found->second->checksums.check(view);
}

// A quarter of the limit is left for what is written while the disk catches up.
std::size_t Shelf::excess(std::size_t other_bytes) const {
  const std::size_t bytes = heap_bytes() + page_bytes_ + other_bytes;
  return std::min(movable_bytes_, bytes - std::min(bytes, limit_ / 4 * 3));
}

std::shared_ptr<Volume> Shelf::begin_move() {
  sweep();
  const auto found = std::ranges::find_if(volumes_, [](const std::shared_ptr<Volume>& volume) {
    return volume->pages != nullptr && volume->state == Volume::State::full;
  });
  if (found == volumes_.end()) return nullptr;
  (*found)->state = Volume::State::moving;
  movable_bytes_ -= (*found)->capacity;
  return *found;
}

void Shelf::end_move(Volume& volume, bool has_moved) {
  page_bytes_ -= volume.capacity;
  volume.state = has_moved ? Volume::State::on_disk : Volume::State::full;
  bytes_of_kind(volume) += volume.capacity;
  if (!has_moved) movable_bytes_ += volume.capacity;
}

void Shelf::sweep() {
  volumes_.remove_if([&](const std::shared_ptr<Volume>& volume) {
    if (volume.use_count() > 1) return false;
    bytes_of_kind(*volume) -= volume->capacity;
    if (volume->pages == nullptr) return true;
    if (!volume->is_on_disk()) movable_bytes_ -= volume->capacity;
    by_address_.erase(volume->data());
    garbage_.push_back(volume);
    return true;
  });
}

Volumes Shelf::take_idle() {
  Volumes idle;
  for (const std::shared_ptr<Volume>& volume : volumes_)
    if (volume->is_on_disk() && volume->rounds_left > 0 && --volume->rounds_left == 0)
      idle.emplace_back(volume)->is_upcoming = false;
  return idle;
}

Volumes Shelf::take_upcoming() {
  constexpr std::size_t kAheadBytes = 8 * kVolumeBytesMax;
  Volumes upcoming;
  std::size_t ahead = 0;
  for (const std::shared_ptr<Volume>& volume : volumes_) {
    if (std::exchange(volume->is_walked, false)) ahead = kAheadBytes;
    if (ahead > 0 && volume->is_on_disk() && !std::exchange(volume->is_upcoming, true))
      upcoming.push_back(volume);
    ahead -= std::min(ahead, volume->capacity);
  }
  return upcoming;
}

bool Appender::has_room(std::size_t size) const {
  return open_ != nullptr && aligned(open_->used) + size <= open_->capacity;
}

char* Appender::allocate(std::size_t size) {
  if (!has_room(size)) {
    close();
    open_ = shelf_.open_volume(size);
  }
  char* const room = open_->data() + aligned(open_->used);
  open_->used = aligned(open_->used) + size;
  return room;
}

// Pages that were never written take neither memory nor disk, so they stop counting.
void Appender::close() {
  const std::shared_ptr<Volume> volume = std::exchange(open_, nullptr);
  if (volume == nullptr) return;
  volume->state = Volume::State::full;
  if (volume->pages == nullptr) return;
  shelf_.page_bytes_ -= std::exchange(volume->capacity, volume->used) - volume->used;
  shelf_.movable_bytes_ += volume->used;
}

}  // namespace banyan::active
