// ColdKeys: finds the records that some commands will need from the disk.
//
// Invariants   It locks one partition at a time, so what it has found may be outdated by the time
//              the commands run. That costs a blocking read at worst (commands/cold_values.h).
// Threads      One worker's, inside the gate and without locks.
#pragma once

#include <unordered_set>

#include "commands/cold_values.h"
#include "commands/spec.h"
#include "data/store/cold_read.h"

namespace banyan::dispatch {

inline bool needs_values(const commands::CommandSpec& spec, std::span<const Bytes> words) {
  return spec.reads_values == nullptr || spec.reads_values(words);
}

inline bool implies_keys(const commands::CommandSpec& spec, std::span<const Bytes> words) {
  return spec.implied_keys != nullptr && spec.reads_any_key(words);
}

// Returns the stub of this key if its record is only on the disk. The caller holds its partition.
inline const store::Entry* find_stub_on_disk(store::Keyspace& keyspace, unsigned database,
                                             const store::Key& key, UnixMs now) {
  const store::Table::Slot slot = keyspace.table(database, key).find(key.text, key.hash);
  if (!slot || !slot.entry()->is_cold() || slot.entry()->is_expired(now)) [[likely]]
    return nullptr;
  const store::ColdPlace place = slot.entry()->cold().place;
  return place.segment->is_in_buffer(place) ? nullptr : slot.entry();
}

class ColdKeys {
 public:
  // Keys that have expired by `now` are left out. `fetched` may be null.
  ColdKeys(store::Keyspace& keyspace, unsigned database, UnixMs now,
           const commands::FetchedValues* fetched)
      : keyspace_(keyspace), database_(database), now_(now), fetched_(fetched) {}

  // Records are left out once there are this many bytes.
  void limit(std::size_t bytes) { bytes_max_ = bytes; }
  bool is_full() const { return bytes_ >= bytes_max_; }
  std::size_t bytes() const { return bytes_; }

  // The commands must be added in their order, because a SELECT applies to the later ones.
  void add(const commands::CommandSpec& spec, std::span<const Bytes> words,
           std::span<const store::Key> keys);
  void add(const commands::CommandSpec& spec, std::span<const Bytes> words);

  bool has_reads() const { return !reads_.empty(); }
  std::vector<store::ColdRead> take_reads() { return std::move(reads_); }
  // The records that are needed, whether they have been fetched or not.
  bool needs(std::uint64_t id) const { return ids_.contains(id); }
  // The reply for a command that needs a record whose read has failed.
  const std::optional<Error>& failure() const { return failure_; }

 private:
  void add_key(const store::Key& key);
  void add_stub(const store::Entry& stub);
  std::vector<std::string> implied_keys(const commands::CommandSpec& spec,
                                        std::span<const Bytes> words, const store::Key& first);

  store::Keyspace& keyspace_;
  unsigned database_;
  const UnixMs now_;
  const commands::FetchedValues* const fetched_;
  std::size_t bytes_ = 0, bytes_max_ = SIZE_MAX;
  std::unordered_set<std::uint64_t> ids_;
  std::vector<store::ColdRead> reads_;
  std::optional<Error> failure_;
};

}  // namespace banyan::dispatch
