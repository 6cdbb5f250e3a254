#include "node/disk/cold_reads.h"

#include <algorithm>

namespace banyan::node {

ColdReads::ColdReads(Env& env, std::vector<store::ColdRead> reads, std::size_t width)
    : env_(env),
      reads_(std::move(reads)),
      width_(std::min(width, reads_.size())),
      unfinished_(static_cast<std::uint32_t>(reads_.size())) {
  CHECK(!reads_.empty());
  // The allocator would keep memory for each of the many threads that allocates.
  for (store::ColdRead& read : reads_) read.record->resize(read.value.place.size);
}

void ColdReads::start(Loop& loop, std::move_only_function<void(ColdReads&)> on_end) {
  on_end_ = std::move(on_end);
  for (std::size_t i = 0; i < width_; ++i) start_next(loop);
}

// A thread takes over what the loop cannot read, and finds out the cause of a failure.
void ColdReads::start_next(Loop& loop) {
  store::ColdRead& read = reads_[next_++];
  read.pin->start_read(loop, read.value.place.offset, *read.record,
                       [self = shared_from_this(), &loop, &read](bool is_read) {
                         if (is_read) return read.accept({}), self->on_part(loop);
                         self->env_.run_blocking([self, &loop, &read] {
                           read.perform();
                           loop.post([self, &loop] { self->on_part(loop); });
                         });
                       });
}

void ColdReads::on_part(Loop& loop) {
  if (next_ < reads_.size()) start_next(loop);
  if (--unfinished_ == 0 && on_end_) std::exchange(on_end_, nullptr)(*this);
}

void ColdReads::start_together() {
  env_.run_blocking([self = shared_from_this()] {
    self->read_together();
    self->unfinished_ = 0;
    self->env_.main_loop().post([] {});
  });
}

void ColdReads::start_threads() {
  for (std::size_t i = 0; i < width_; ++i)
    env_.run_blocking([self = shared_from_this(), count = reads_.size()] { self->work(count); });
}

// The owner may be taking the records already when a thread begins, so `count` is their number.
void ColdReads::work(std::size_t count) {
  for (std::uint32_t part = next_++; part < count; part = next_++) {
    reads_[part].perform();
    if (--unfinished_ == 0) unfinished_.notify_all();
  }
}

void ColdReads::finish() {
  if (!is_done()) work(reads_.size());
  for (std::uint32_t left = unfinished_; left != 0; left = unfinished_) unfinished_.wait(left);
}

// If the whole range cannot be read, most of its records may still be readable.
void ColdReads::read_together() {
  std::ranges::sort(reads_, {}, &store::ColdRead::id);
  const store::ColdPlace first = reads_.front().value.place, last = reads_.back().value.place;
  std::string range(last.offset + last.size - first.offset, '\0');
  const bool is_read = first.segment->read(first.offset, range).has_value();
  for (store::ColdRead& read : reads_) {
    if (!is_read) {
      read.perform();
      continue;
    }
    read.record->assign(range, read.value.place.offset - first.offset, read.value.place.size);
    read.accept({});
  }
}

}  // namespace banyan::node
