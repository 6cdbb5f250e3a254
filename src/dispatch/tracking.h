// Client-side caching (CLIENT TRACKING): which clients keep copies of which keys and must hear of
// their changes.
//
// Vocabulary   A *reader* of a key is a client that has read it and may have cached it.
// Invariants   A key has readers from their first read until it changes: then each of them gets one
//              message, and the key is forgotten. A sweep removes clients that have left.
// Threads      Functions that take a key: under the lock of its partition. Sizes, join() and
//              leave(): any thread. The sweep: the main worker.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <unordered_set>
#include <vector>

#include "data/encodings/packed_table.h"
#include "data/store/keyspace.h"

namespace banyan::dispatch {

// What one client has asked for.
struct Tracking {
  enum class Mode : std::uint8_t {
    off,
    reads,     // messages about the keys that it has read
    opt_in,    // the same, if CLIENT CACHING YES came before the command
    opt_out,   // the same, unless CLIENT CACHING NO came before
    prefixes,  // messages about all keys with certain prefixes (BCAST)
  };
  Mode mode = Mode::off;
  bool skips_own = false;                // NOLOOP: no messages about its own changes
  std::optional<bool> caches_next = {};  // CLIENT CACHING: for the next command or transaction
  std::uint64_t receiver = 0;            // REDIRECT: another client gets the messages
  unsigned receiver_worker = 0;
  bool is_receiver_gone = false;

  bool is_on() const { return mode != Mode::off; }
  // Whether the keys that it reads now must be remembered.
  bool caches_reads() const {
    return mode == Mode::reads || (mode == Mode::opt_in && caches_next == true) ||
           (mode == Mode::opt_out && caches_next != false);
  }
};

struct [[gnu::packed]] Reader {
  std::uint64_t client;
  std::uint16_t worker;
  friend bool operator==(const Reader&, const Reader&) = default;
};
using Readers = std::vector<Reader>;  // in the order of their ids

class TrackingTable {
 public:
  // The arguments are those of the keyspace.
  explicit TrackingTable(const HashSecret& secret, unsigned partitions = store::kPartitionsMin);

  unsigned partition_of(const store::Key& key) const { return key.table & (partitions_ - 1); }

  // Brings what add() will read into the cache. Only with a single worker: it takes no lock.
  void prefetch(std::span<const store::Key> keys) const;
  void add(const store::Key& key, Reader reader);
  // The key has changed: forgets it.
  Readers take(const store::Key& key);

  struct Forgotten {
    std::string key;
    Readers readers;
  };
  // Forgets any key of this partition but `kept`. The partition's lock is held.
  std::optional<Forgotten> forget_one(unsigned partition, Bytes kept = {});
  // More keys than tracking-table-max-keys allows.
  bool is_over_limit() const { return keys() > keys_max_.load(std::memory_order_relaxed); }
  void set_limit(std::uint64_t keys) {
    keys_max_.store(keys == 0 ? UINT64_MAX : keys, std::memory_order_relaxed);
  }

  // A client begins or ends to track keys.
  void join(std::uint64_t client);
  void leave(std::uint64_t client);
  // The partition whose lock the next sweep() needs; nothing if there is no need to sweep.
  std::optional<unsigned> next_to_sweep();
  // Removes the clients that have left from the readers of a few keys.
  void sweep();

  std::size_t memory_bytes() const;  // alone on the node
  std::uint64_t keys() const { return keys_.load(std::memory_order_relaxed); }
  std::uint64_t readers() const { return readers_.load(std::memory_order_relaxed); }

 private:
  using Part = encodings::PackedTable;  // from a key to the bytes of its Readers

  Part* find_part(const store::Key& key) const { return parts_[partition_of(key)].get(); }
  Readers erase(Part& part, Part::Slot slot);

  HashSecret secret_;
  unsigned partitions_;
  std::vector<std::unique_ptr<Part>> parts_;  // null until they are needed
  std::atomic<std::uint64_t> keys_ = 0, readers_ = 0;
  std::atomic<std::uint64_t> keys_max_ = 1'000'000;
  std::mutex clients_mutex_;
  std::unordered_set<std::uint64_t> clients_;
  std::atomic<bool> has_any_left_ = false;  // since the last sweep began
  unsigned swept_partition_ = partitions_;
  std::uint64_t swept_cursor_ = 0;
};

}  // namespace banyan::dispatch
