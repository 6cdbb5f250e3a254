// ShelvedQueue: a queue of plain values. All but the last few are stored in volumes (shelf.h).
//
// Vocabulary   Items have *numbers*, which do not change when the front is removed. A *chunk* is a
//              run of items that are stored together.
// Cost         A copy shares the volumes, and takes time for each chunk.
// Threads      None.
#pragma once

#include <algorithm>
#include <cstring>
#include <deque>

#include "base/check.h"
#include "protocols/active/journal/shelf.h"

namespace banyan::active {

template <class Item, std::size_t kChunkItems>
class ShelvedQueue {
  static_assert(std::is_trivially_copyable_v<Item>);

 public:
  using Number = std::uint64_t;

  explicit ShelvedQueue(Number first = 0) : first_(first), chunked_(first), open_from_(first) {}

  Number first() const { return first_; }
  Number end() const { return open_from_ + open_.size(); }
  bool empty() const { return first_ == end(); }
  std::size_t heap_bytes() const {
    return chunks_.size() * sizeof(Chunk) * 9 / 8 + open_.capacity() * sizeof(Item);
  }

  // The reference is valid until the queue changes.
  const Item& operator[](Number number) const {
    if (number >= open_from_) return open_[number - open_from_];
    const Chunk& chunk = chunk_of(number);
    chunk.volume->note_read();
    const Item& item = chunk.items[(number - chunked_) % kChunkItems];
    chunk.volume->checksums.check({reinterpret_cast<const char*>(&item), sizeof(Item)});
    return item;
  }
  // Returns null unless that item is on disk. Otherwise it returns the last item of its chunk,
  // without reading the disk.
  const Item* bound_on_disk(Number number) const {
    if (number >= open_from_) return nullptr;
    const Chunk& chunk = chunk_of(number);
    return chunk.volume->is_on_disk() ? &chunk.last : nullptr;
  }
  // The first item for which `is_before` is false, or end(). It reads one chunk.
  template <class Predicate>
  Number partition_point(const Predicate& is_before) const {
    const auto chunk = std::ranges::partition_point(chunks_, is_before, &Chunk::last);
    const Number from = chunked_ + static_cast<Number>(chunk - chunks_.begin()) * kChunkItems;
    Number low = std::max(from, first_);
    for (Number high = std::min(from + kChunkItems, end()); low < high;) {
      const Number middle = low + (high - low) / 2;
      is_before((*this)[middle]) ? low = middle + 1 : high = middle;
    }
    return low;
  }

  void push_back(const Item& item, Appender& appender) {
    if (open_.size() == kChunkItems) shelve(appender);
    open_.push_back(item);
  }
  // These two require that the last item was pushed after the last call of pop_back().
  Item& pushed() { return open_.back(); }
  void pop_back() {
    CHECK(!open_.empty());
    open_.pop_back();
  }
  void pop_front() {
    if (++first_ == end()) {
      *this = ShelvedQueue(first_);
    } else if (first_ == chunked_ + kChunkItems) {
      chunks_.pop_front();
      chunked_ = first_;
    }
  }

 private:
  struct Chunk {
    const Item* items;
    std::shared_ptr<Volume> volume;
    Item last;
  };

  const Chunk& chunk_of(Number number) const { return chunks_[(number - chunked_) / kChunkItems]; }
  void shelve(Appender& appender) {
    void* const room = appender.allocate(kChunkItems * sizeof(Item));
    std::memcpy(room, open_.data(), kChunkItems * sizeof(Item));
    chunks_.push_back({static_cast<const Item*>(room), appender.volume(), open_.back()});
    open_from_ += kChunkItems;
    open_.clear();
  }

  Number first_, chunked_, open_from_;  // `chunked_` is the first item of chunks_
  std::deque<Chunk> chunks_;
  std::vector<Item> open_;
};

}  // namespace banyan::active
