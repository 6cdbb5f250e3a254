// Updates: a batch of changes to indexes, which are prepared first and then applied together.
//
// How it works  Preparing a change reads the key and analyses its texts, and does not look into the
//               index. Applying the batch first fetches what all its changes will touch, one level
//               of pointers at a time, so that the waits for memory overlap.
// Threads       None. The caller holds the partitions of the keys from add() until apply() has
//               returned, and needs the mutex of the indexes only for apply().
#pragma once

#include "search/index/index.h"

namespace banyan::search {

class Updates {
 public:
  explicit Updates(const HashSecret& secret) : analyser_(secret) {}
  Updates(const Updates&) = delete;

  // `before` is the capture of the key at its last update, or is empty if the key is new. `entry`
  // is null if the key has gone or is not covered. A batch may have each key once for an index.
  void add(Index& index, const store::Key& key, Bytes before, const store::Entry* entry,
           UnixMs now);
  // The same for an entry that has not changed since its last update, if there was one. The fields
  // before `first_field` are probably indexed already. Returns the work (rows/pipeline.h).
  std::int64_t add_unchanged(Index& index, const store::Key& key, const store::Entry& entry,
                             UnixMs now, std::size_t first_field);
  bool is_full() const { return size_ >= kSizeMax || bytes_ >= kBytesMax; }

  // Calls perform(update) for each change, which passes it to its index unless it is not needed any
  // more. The batch is empty afterwards.
  template <class Perform>
  void apply(const Perform& perform) {
    prefetch();
    for (const std::unique_ptr<Update>& update : std::span(all_).first(size_)) perform(*update);
    clear();
  }

 private:
  static constexpr std::size_t kSizeMax = 16, kBytesMax = 8 * 1024;

  Update& open(Index& index, const store::Key& key, const store::Entry* entry, UnixMs now);
  void prefetch();
  void clear();

  Analyser analyser_;
  std::vector<std::unique_ptr<Update>> all_;  // those from `size_` on only keep their buffers
  std::size_t size_ = 0, bytes_ = 0;
};

}  // namespace banyan::search
