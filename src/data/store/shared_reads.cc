// Readers announce their partitions because a count of readers in each lock would make a command
// write to hundreds of shared cache lines. Reads of a few keys use the locks, since every writer
// would otherwise have to fetch announcements that change with each command.
#include "data/store/shared_reads.h"

#include "base/spin.h"

namespace banyan::store {

void SharedReads::wake(Place& place) {
  place.ends.fetch_add(1, std::memory_order_seq_cst);
  place.ends.notify_all();
}

// No wakeup is lost: a thread that sleeps was first counted in waiting_, then read `ends`, and then
// still saw the partition being read. So the end of that read came later, saw the thread counted,
// and changed `ends`.
void SharedReads::Waiting::wait_for_end(const LockSet& set) {
  constexpr int kSpins = 200;
  for (Place& place : reads_.places_) {
    const auto is_read = [&] { return place.reads_any(set); };
    yield_until("shared reads to end", [&] { return !is_read(); });
    for (int spin = 0; is_read(); ++spin) {
      if (spin < kSpins) {
        pause_in_spin();
        continue;
      }
      const std::uint32_t ends = place.ends.load(std::memory_order_seq_cst);
      if (is_read()) place.ends.wait(ends, std::memory_order_seq_cst);
    }
  }
}

}  // namespace banyan::store
