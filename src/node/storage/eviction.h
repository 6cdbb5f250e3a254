// Eviction: keeps the memory in use below `maxmemory`, by deleting keys as `maxmemory-policy` says.
//
// Vocabulary   *Excess* is what is used beyond maxmemory. Memory that evicting cannot free is not
//              counted, nor what is being freed already; docs/operation/memory.md lists
//              both. While values can move to disk, the room that is left there is added.
// How it works Each worker has an allowance of bytes, and asks when it is spent (make_room()). If
//              memory is full, the worker evicts keys: a little more than the excess, so that it
//              need not ask for each write. If that takes longer than maxmemory-eviction-tenacity
//              allows, its write goes on, and it may take half as much as it has freed until it
//              evicts again; the main worker evicts, too, in slices between its clients. So no
//              write waits for all of a large excess, and writes still make it smaller.
// Invariants   A deletion is in the log before the command that needed the room, except on a
//              replica: there it is the replica's own affair (replica-ignore-maxmemory no).
// Threads      make_room(): any worker, inside the gate, without locks. Figures: any thread. The
//              rest: the main worker.
#pragma once

#include <atomic>
#include <string>
#include <vector>

#include "data/store/eviction_pool.h"
#include "data/store/transfer_memory.h"
#include "node/clients/worker.h"
#include "node/disk/spiller.h"
#include "node/node.h"
#include "node/storage/disk_account.h"
#include "node/storage/memory_budget.h"
#include "node/storage/memory_guard.h"

namespace banyan::node {

class Eviction final : public dispatch::MemoryLimit {
 public:
  Eviction(Node& node, unsigned workers);

  bool make_room(dispatch::Dispatcher& dispatcher) override;
  bool is_full(Instant now) const override;
  Result<> admit_import(dispatch::Dispatcher& dispatcher) override;
  // Ten times a second, for memory that no write asks for, such as that of clients' replies.
  void tick();
  void stop() { node_.env().main_loop().cancel(std::exchange(next_slice_, TimerId::none)); }
  // Alone on the node, when all workers exist.
  void on_settings(const DiskAccount& disk);
  // `maxmemory` has changed: warns if more is in use, and begins to evict.
  void on_new_limit();
  // Until memory is below the limit again, keys go in an order that is the same on all servers.
  // Active sites that have too many keys after a merge then evict the same ones, not twice as many.
  void use_common_order();
  // The limit that makes this node refuse writes. A node at its limit refuses only some, because
  // the buffers of clients come and go, so a refusal counts for ten seconds.
  enum class Reached : std::uint8_t { none, maxmemory, budget };
  Reached reached_limit(Instant now) const;
  const MemoryGuard& guard() const { return guard_; }
  const MemoryBudget& budget() const { return budget_; }
  const Machine& machine() const { return machine_; }
  // The machine or the container has another size. on_settings() must follow.
  void set_machine_memory(std::int64_t bytes) { machine_.memory = bytes; }
  // Whether on_settings() would derive the limit from another room on the disk.
  bool has_disk_changed(const DiskAccount& disk) const;
  // The disk does not cost the data that have just been loaded any keys. on_settings() must follow.
  void on_loaded() { machine_.disk = MemoryBudget::kUnknown; }
  // They change only in large steps.
  Loans loans(std::int64_t clients_bytes, const Loans& present) const;

  // How long memory has been above maxmemory: in all, and since it last rose above.
  struct Exceeded {
    Duration total{}, present{};
  };
  Exceeded exceeded(Instant now) const;
  // What the interpreters of scripts hold. As in Redis, it does not count for the limit.
  std::uint64_t interpreter_bytes() const;
  // The account of the compressors on the links to replicas.
  const std::shared_ptr<store::TransferMemory>& compressors() const { return compressors_; }
  // Those, and what is kept for snapshots, replicas, the append-only file and other sites.
  std::uint64_t bytes_not_counted() const;
  std::int64_t counted_bytes() const;
  MemoryLevel level() const {
    return {counted_bytes() - bytes_being_freed(), budget_.limit - guard_.reduction()};
  }
  // In the background: deleted values, and what the graphs of vectors no longer need.
  std::int64_t bytes_being_freed() const;
  // See SearchDriver::FindUsage and SearchDriver::tick().
  std::pair<std::int64_t, std::int64_t> usage_for_builds() const;
  std::size_t room_for_queries() const;
  void reset_statistics() { exceeded_total_us_ = 0; }

 private:
  enum class Outcome : std::uint8_t {
    done,
    running,  // the time is over
    failed,   // there is no key left that may go
  };
  struct alignas(64) Share {  // a worker's
    explicit Share(unsigned databases) : pool(databases) {}
    store::EvictionPool pool;
    unsigned database = 0;         // that was looked at last
    Instant import_admitted_at{};  // the turn of the worker
  };
  struct Round {
    Outcome outcome = Outcome::done;
    std::int64_t freed = 0;
  };

  const config::Memory& settings() const { return node_.settings().memory; }
  bool is_volatile() const;  // only keys with an expiry may go
  bool is_random() const;
  bool is_forbidden() const;
  bool is_in_charge(Instant now) const;  // this node may evict keys and refuse writes
  bool is_enforced(Instant now) const { return budget_.limit != 0 && is_in_charge(now); }
  bool is_exhausted(Instant now) const { return guard_.is_exhausted() && is_in_charge(now); }
  Machine::Files files() const;
  std::int64_t disk_room(const DiskAccount& disk) const;
  std::int64_t excess() const;  // negative: so many bytes are free
  bool admit(dispatch::Dispatcher& dispatcher, std::int64_t allowance_max);
  Round evict(dispatch::Dispatcher& dispatcher, std::int64_t excess);
  std::int64_t reclaim_hidden(dispatch::Dispatcher& dispatcher);
  std::int64_t evict_one(dispatch::Dispatcher& dispatcher, Share& share);
  bool gather(commands::Context& context, Share& share);
  std::int64_t remove(dispatch::Dispatcher& dispatcher, const store::Candidate& candidate);
  std::uint64_t score(const store::Entry& entry, commands::Context& context) const;
  Reached nearest_limit() const;
  bool refuse(dispatch::MemoryAllowance& allowance, Instant now);
  void note(Outcome outcome, Instant now);
  void run_slice();
  void report_limit();

  Node& node_;
  Machine machine_;
  std::vector<Share> shares_;
  MemoryGuard guard_{node_};
  const std::shared_ptr<store::TransferMemory> compressors_ =
      std::make_shared<store::TransferMemory>();
  // As the settings say.
  MemoryBudget budget_;
  std::string deletion_;
  std::int64_t reserve_ = 0;        // what is freed beyond the excess
  std::int64_t allowance_max_ = 0;  // of a worker

  bool has_replicated_ = false;  // ever, because a replica that has left may return
  TimerId next_slice_ = TimerId::none;
  std::atomic<Reached> refused_for_ = Reached::none;  // the last write that was refused
  std::atomic<Instant> refused_at_{};
  std::atomic<bool> has_common_order_ = false;
  bool keeps_common_order_ = false;                  // beyond the next tick
  std::atomic<bool> has_evicted_ = false;            // since the last tick
  Instant evicting_until_{}, refusing_until_{};      // these states are not logged again before
  std::atomic<bool> has_failed_ = false;             // the last round found no key that may go
  std::atomic<std::int64_t> exceeded_since_us_ = 0;  // of the loops' clock; 0: it is not exceeded
  std::atomic<std::int64_t> exceeded_total_us_ = 0;  // without the present one
};

}  // namespace banyan::node
