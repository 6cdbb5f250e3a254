// SharedReads: lets several workers read partitions at the same time without their locks.
//
// A reader *announces* its partitions, then waits until it has seen the lock of each of them free.
// A writer takes its locks, then checks the announcements; if one concerns its partitions, it
// releases the locks, and tries again when that read is over. Each side writes its own mark before
// it checks the other's, in one total order (seq_cst), so at least one sees the other, and that one
// yields: the reader waits for the writer that holds the lock, the writer for the reader. No thread
// waits while it holds a lock (rule R4 in docs/ARCHITECTURE.md), so a reader waits only for running
// writers, and a writer only for readers that do not wait.
//
// Invariants   While a writer waits for the end of a read, no new read is announced (except those
//              that had already checked, once each), so writers cannot starve.
// Threads      announce() and end(): a worker, with its own number. The others: any thread.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <vector>

#include "base/yield_point.h"
#include "data/store/lock_set.h"

namespace banyan::store {

class SharedReads {
 public:
  explicit SharedReads(unsigned workers) : places_(workers) {}

  // False if a writer waits for the end of a read: then use the locks instead. Does not nest.
  bool announce(unsigned worker, const LockSet& set) {
    if (waiting_.load(std::memory_order_relaxed) != 0) [[unlikely]]
      return false;
    yield_point();
    Place& place = places_[worker];
    for_each_bit(set.used_words(),
                 [&](unsigned w) { place.words[w].store(set.word(w), std::memory_order_release); });
    place.used_words.store(set.used_words(), std::memory_order_seq_cst);
    return true;
  }
  void end(unsigned worker) {
    Place& place = places_[worker];
    place.used_words.store(0, std::memory_order_seq_cst);
    if (waiting_.load(std::memory_order_seq_cst) != 0) [[unlikely]]
      wake(place);
  }

  // Whether any of these partitions is being read. Only for the thread that holds their locks.
  bool concern(const LockSet& set) const {
    return std::ranges::any_of(places_, [&](const Place& place) { return place.reads_any(set); });
  }
  bool concern(unsigned partition) const {
    return std::ranges::any_of(places_, [&](const Place& place) { return place.reads(partition); });
  }

  // Keeps others from announcing while it lives.
  class Waiting {
   public:
    explicit Waiting(SharedReads& reads) : reads_(reads) {
      reads_.waiting_.fetch_add(1, std::memory_order_seq_cst);
    }
    Waiting(const Waiting&) = delete;
    Waiting& operator=(const Waiting&) = delete;
    ~Waiting() { reads_.waiting_.fetch_sub(1, std::memory_order_relaxed); }
    // Until each of the partitions was unread at some moment since the call.
    void wait_for_end(const LockSet& set);

   private:
    SharedReads& reads_;
  };

 private:
  // A worker's announcement, as a LockSet. Storing `used_words` makes it count. A writer may find
  // words of a later announcement, but the earlier read is then over, and the later one will see
  // the writer's lock.
  struct alignas(64) Place {
    std::atomic<std::uint64_t> used_words = 0;
    std::atomic<std::uint32_t> ends = 0;  // counts ended reads while threads sleep on it
    std::array<std::atomic<std::uint64_t>, LockSet::kWords> words{};

    bool reads(unsigned partition) const {
      const unsigned w = partition / 64;
      return (used_words.load(std::memory_order_seq_cst) >> w & 1) != 0 &&
             (words[w].load(std::memory_order_acquire) >> partition % 64 & 1) != 0;
    }
    bool reads_any(const LockSet& set) const {
      std::uint64_t common = 0;
      for_each_bit(used_words.load(std::memory_order_seq_cst) & set.used_words(), [&](unsigned w) {
        common |= words[w].load(std::memory_order_acquire) & set.word(w);
      });
      return common != 0;
    }
  };
  static void wake(Place& place);

  std::vector<Place> places_;
  alignas(64) std::atomic<std::uint32_t> waiting_ = 0;
};

}  // namespace banyan::store
