// LoadSpiller: moves values to the disk while a snapshot is loaded. The sweep cannot do that,
// because the new tables are not in the keyspace yet.
//
// How it works Values stay in memory until that reaches the mark (spiller.h), with the stubs of the
//              keys that the snapshot has announced. All later values are spilled at once. If more
//              keys come, one pass over the new tables spills earlier values as far as necessary.
// Threads      The main worker makes and destroys it, and any thread that makes entries may use it.
//              A thread that is faster than the disk waits for it.
// Failure      Without room on the disk, the values stay in memory.
#pragma once

#include "data/store/bucket_pass.h"
#include "node/disk/data_disk.h"

namespace banyan::node {

class LoadSpiller {
 public:
  explicit LoadSpiller(DataDisk& disk);
  LoadSpiller(const LoadSpiller&) = delete;
  LoadSpiller& operator=(const LoadSpiller&) = delete;
  ~LoadSpiller() { disk_.spiller().forget_findings(); }

  // Before the first key: these values are for an index, which would bring them back. They stay in
  // memory unless it turns out that they cannot fit, in which case the index is going to fail.
  void keep(unsigned database, values::Type type, std::string prefix);
  // Call this once for each new entry, unless it is given to on_made().
  bool may_spill_new(unsigned database, const store::Entry& entry);

  // So many more keys will come.
  void expect(std::uint64_t keys) {
    keys_to_come_ = static_cast<std::int64_t>(std::min(keys, 1UL << 40));
    keys_announced_ += keys_to_come_;
  }
  // Takes ownership of a new entry, and returns it or its stub.
  store::Entry* on_made(unsigned database, store::Entry* entry);
  // Call this after some entries have been inserted. Table t is filled under `locks[t % size]`.
  void on_inserted(std::size_t keys, std::span<const std::shared_ptr<store::TableSet>> content,
                   std::span<std::mutex> locks);

 private:
  struct Kept {
    unsigned database;
    values::Type type;
    std::string prefix;
  };
  static constexpr std::int64_t kStubBytes = 64;
  static constexpr std::size_t kValueSamples = 4;

  bool is_kept(unsigned database, const store::Entry& entry) const;
  std::int64_t excess() const;
  void wait_for_disk();

  DataDisk& disk_;
  Env& env_;
  // Only the main worker may ask for the level, so the other threads follow the allocator.
  std::int64_t allocated_at_mark_ = INT64_MAX;
  std::int64_t limit_ = 0;
  std::vector<Kept> kept_;
  std::atomic<bool> keeps_ = true;
  std::atomic<std::int64_t> kept_bytes_ = 0, keys_announced_ = 0;
  std::atomic<std::int64_t> keys_to_come_ = 0;
  std::atomic<bool> has_reached_mark_ = false;
  std::mutex passing_;  // guards the following members
  store::BucketPass pass_;
  bool has_passed_ = false, did_pass_keep_ = true;
};

}  // namespace banyan::node
