// DataDisk: keeps cold values on the disk of `dir`, so that the data may be larger than the memory
// (docs/operation/data-on-disk.md). Its parts are Segments (the files), Spiller (what moves out),
// Compaction and DiskHealth. It brings values back itself.
//
// Vocabulary   See data/store/cold_segment.h. To *promote* a value is to replace its stub by the
//              whole entry again.
// Invariants   Snapshots and the log remain the only durable state. Once the setting has been on,
//              Shared::cold_disk stays set, because stubs may be left.
// Threads      As ColdDisk says; the figures: any. The rest: the main worker's, inside the gate and
//              without locks, unless stated.
#pragma once

#include "dispatch/cold_disk.h"
#include "dispatch/stats.h"
#include "node/disk/compaction.h"
#include "node/disk/disk_health.h"
#include "node/disk/recent_misses.h"
#include "node/disk/spiller.h"

namespace banyan::node {

class DataDisk final : public dispatch::ColdDisk {
 public:
  DataDisk(Node& node, Spiller::FindLevel find_level);

  // Says why these settings cannot be used. It blocks on the disk.
  Result<> check(const config::Settings& settings) const;
  // Alone on the node.
  void on_settings(std::int64_t memory_limit);
  bool is_in_use() const { return node_.shared().cold_disk != nullptr; }
  bool has_values() const { return segments_->totals().values > 0; }
  void tick();
  // Returns true if there is more to do at once.
  bool on_turn() { return is_in_use() && work(); }

  void fetch(unsigned worker, std::vector<store::ColdRead> reads, dispatch::Promotion promotion,
             OnRead done) override;
  Result<> admit_fetch() const override;
  bool is_overfull() const override;
  std::size_t fetch_bytes_max() const override;
  std::size_t bytes_in_flight_max() const override;
  bool holds_writers() const override { return spiller_.holds_writers(); }
  void before_commands() override;
  // Reads and promotes the values, and blocks.
  void promote_now(std::vector<store::ColdRead> reads);
  // Spills every value that can be spilled, however small, and writes it. Any worker; it blocks.
  void spill_all();
  // Makes the value stay in memory for some passes of the sweep, even if nobody uses it here.
  static void protect(store::Entry& entry) { entry.set_age(-4); }

  Env& env() const { return node_.env(); }
  Segments& segments() const { return *segments_; }
  Spiller& spiller() { return spiller_; }
  DiskHealth& health() { return health_; }
  // Returns the lines of INFO, or nothing if the disk is not in use. Alone on the node.
  std::string info() const;

 private:
  static constexpr std::size_t kFetchWidth = 64;  // the reads of one fetch that run at a time

  struct alignas(64) Figures {  // of one worker
    dispatch::Counter misses, waits, wait_us, promotions;
    std::int64_t promoted_bytes = 0;  // since it has last asked for memory
  };
  bool work();
  void on_read(unsigned worker, std::span<const store::ColdRead> reads,
               dispatch::Promotion promotion);
  bool promote(unsigned worker, const store::ColdRead& read, dispatch::Promotion promotion);
  void note_level();
  Bytes status() const;

  Node& node_;
  const std::shared_ptr<Segments> segments_;  // a writing thread may outlive the node
  Spiller spiller_;
  DiskHealth health_;
  Compaction compaction_;
  RecentMisses recent_misses_;
  std::vector<Figures> figures_;
  std::int64_t memory_limit_ = 0;
  bool is_eager_ = false;
  std::atomic<bool> is_memory_plentiful_ = false, is_memory_full_ = false;
  Instant next_full_warning_{};
};

}  // namespace banyan::node
