// SiteData: this node's keys and log as the core of active sites sees them, and the state that the
// core derives from them.
//
// Invariants   The log gets a new writer after each start, promotion and load. Positions are
//              therefore never used twice, whatever a crash or a failover has lost.
// Threads      The main worker's thread, inside the gate, or any worker that is alone on the node.
//              A caller of the methods of Data must be alone on the node.
#pragma once

#include <atomic>
#include <deque>

#include "data/log/reader.h"
#include "data/store/transfer_memory.h"
#include "node/active/set_aside.h"
#include "node/active/site_disk.h"
#include "node/log/log_history.h"
#include "protocols/active/peers.h"
#include "protocols/active/site_rules.h"

namespace banyan::node {

class SiteData final : public active::Data, private HistoryObserver {
 public:
  explicit SiteData(Node& node);

  // The journal may exceed its limit by this much while it waits for another site or for the disk.
  static constexpr std::size_t kSpareBytes = 64 * 1024 * 1024;

  active::Site& site() { return known_->site; }
  active::Peers& peers() { return known_->peers; }
  SiteDisk& disk() { return disk_; }
  active::Rules& rules() { return rules_; }
  // This number changes when site() is replaced by another state.
  std::uint64_t generation() const { return generation_; }

  // Brings site() up to the end of the log.
  void read();
  // A replica reads the log in steps instead, because its merges may need long histories. Returns
  // true if more may be left.
  bool read_some();
  std::int64_t unread_bytes() const {
    return std::ssize(unread_) + (reader_ != nullptr ? reader_->lag_bytes() : 0);
  }
  void begin_writer();
  // Reads the log to its end and runs `change`, while this worker is alone on the node.
  void alone(const std::function<void()>& change);
  // Returns the log offset up to which a site with `progress` has this site's writes.
  log::Offset offset_reached(const active::Progress& progress);
  // Writes an event to the log file, and publishes it on the channel __active__:<name>.
  void report_event(Bytes name, Bytes text);

  const std::deque<active::Conflict>& conflicts() const { return conflicts_; }  // the latest first
  std::uint64_t count(active::Conflict::Kind kind) const {
    return conflict_counts_[static_cast<std::size_t>(kind)];
  }
  std::uint64_t merged() const { return merged_; }
  // The number of merged removals that were caused by eviction or expiry.
  std::uint64_t merged_removals() const { return merged_removals_; }
  std::uint64_t locks() const { return locks_.load(std::memory_order_relaxed); }
  bool index_some(std::size_t bytes = 16 * 1024);  // see Site
  // The main worker calls on_turn() in each turn, and tick() ten times a second. Both free memory,
  // or move it to disk, in the background.
  void on_turn();
  void tick();
  // The memory of the journal and of the merges.
  std::size_t journal_memory_bytes() const;
  // Trims some of the journal on a replica that has no room for all that its primary keeps. Returns
  // false if there is room.
  bool trim_alone_if_full();
  // The memory that `work` allocates does not count towards maxmemory while it runs. Whoever keeps
  // some of it, other than the journal, must have charged it by then.
  void run_and_measure(const std::function<void()>& work);
  // Messages between sites are charged here. Like the buffers of replicas, they do not count
  // towards maxmemory.
  const std::shared_ptr<store::TransferMemory>& messages() const { return messages_; }
  const std::string& set_aside_error() const { return set_aside_.error(); }

  // active::Data
  bool run(unsigned database, std::span<const Bytes> words) override;
  void log(unsigned first_database, Bytes commands, unsigned last_database) override;
  void insert(unsigned database, persist::OwnedEntry entry) override;
  store::Keyspace& keyspace() override { return node_.keyspace(); }
  UnixMs now() const override { return node_.env().unix_ms(); }
  void on_conflict(active::Conflict conflict) override;
  bool write(unsigned database, std::span<const Bytes> words, std::string& logged) override;
  void set_aside(unsigned database, Bytes commands) override { set_aside_.add(database, commands); }
  std::map<std::string, std::string> libraries() const override;
  std::map<unsigned, std::string> catalogs() const override;

  std::size_t memory_bytes() const override;
  std::size_t page_bytes() const override { return page_bytes_; }

 private:
  struct Known final : Loaded {
    explicit Known(SiteData& data);
    void add(Bytes part) override;

    SiteDisk& disk;
    active::Site site;
    active::Peers peers{site};
    bool is_readable = true;
  };

  static constexpr std::int64_t kNotAtWork = INT64_MAX;

  std::unique_ptr<Loaded> begin_loading() override { return std::make_unique<Known>(*this); }
  void on_snapshot(std::unique_ptr<Loaded> state) override;
  void on_record(Bytes commands) override;
  void on_log() override;
  bool copy_entries();
  void read_entries(std::optional<std::size_t> bytes);
  void measure_memory();
  void before_catalog(unsigned database, Bytes encoded);
  void on_lock(Bytes key);
  void publish(Bytes name, Bytes text);

  Node& node_;
  SiteDisk disk_{node_};
  SetAside set_aside_{node_};
  active::Rules rules_;
  commands::Session session_;
  std::unique_ptr<Known> known_;
  std::uint64_t generation_ = 0;
  bool has_trimmed_alone_ = false;  // reset when the journal is at rest
  std::unique_ptr<log::Reader> reader_;
  std::string entries_;
  Bytes unread_;  // the end of entries_ that the site has still to read
  // For the ends of this site's own writes, the position and the corresponding log offset.
  std::deque<std::pair<active::Position, log::Offset>> own_ends_;
  resp::Output replies_;

  std::deque<active::Conflict> conflicts_;
  std::array<std::uint64_t, active::Conflict::kKinds> conflict_counts_{};
  std::uint64_t merged_ = 0, merged_removals_ = 0;
  std::atomic<std::uint64_t> locks_ = 0;
  // These sizes are excluded from maxmemory, so they must always be up to date.
  std::atomic<std::size_t> bytes_ = 0;
  std::atomic<std::size_t> page_bytes_ = 0;
  const std::shared_ptr<store::TransferMemory> messages_ =
      std::make_shared<store::TransferMemory>();
  const ThreadMemory main_memory_ = node_.env().thread_memory();
  // The value of main_memory_ when run_and_measure() began.
  std::atomic<std::int64_t> at_work_from_ = kNotAtWork;
};

const char* name_of(active::Conflict::Kind kind);

}  // namespace banyan::node
