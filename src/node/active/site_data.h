// SiteData: this node's keys and log as the core of active sites sees them, and the state that the
// core derives from them.
//
// Invariants   The log has a new writer after each start, promotion and load. So positions are
//              never used twice, whatever a crash or a failover has lost.
// Threads      The main worker's, inside the gate, or any worker's that is alone on the node. The
//              calls of Data: alone on the node.
#pragma once

#include <atomic>
#include <deque>

#include "data/log/reader.h"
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
  // Changes when another state takes the place of site().
  std::uint64_t generation() const { return generation_; }

  // Brings site() up to the end of the log.
  void read();
  // A replica reads in steps instead, because its merges may need long histories. Returns true if
  // more may be left.
  bool read_some();
  std::int64_t unread_bytes() const {
    return std::ssize(unread_) + (reader_ != nullptr ? reader_->lag_bytes() : 0);
  }
  void begin_writer();
  // Runs `change` alone on the node, with all of the log read.
  void alone(const std::function<void()>& change);
  // How far into the log a site has this one's writes, if it has `progress`.
  log::Offset offset_reached(const active::Progress& progress);
  // To the log file, and to the channel __active__:<name>.
  void tell(Bytes name, Bytes text);

  const std::deque<active::Conflict>& conflicts() const { return conflicts_; }  // the latest first
  std::uint64_t count(active::Conflict::Kind kind) const {
    return conflict_counts_[static_cast<std::size_t>(kind)];
  }
  std::uint64_t merged() const { return merged_; }
  std::uint64_t merged_removals() const { return merged_removals_; }  // by eviction or expiry
  std::uint64_t locks() const { return locks_.load(std::memory_order_relaxed); }
  bool index_some(std::size_t bytes = 16 * 1024);  // see Site
  // The main worker calls these in each turn, and ten times a second. They free memory, or move it
  // to disk, in the background.
  void on_turn();
  void tick();
  // The memory of the journal and of the merges.
  std::size_t journal_memory_bytes() const;
  // A replica that has no room for the journal of its primary trims some. False if it has room.
  bool trim_alone_if_full();
  // Until end_receiving(), or the next call: what is allocated from now on does not count for
  // maxmemory. A piece of a copy has whole keys, and its size is known only when it is here.
  void begin_receiving() { receiving_from_ = node_.env().allocated_bytes(); }
  void end_receiving() { receiving_from_ = UINT64_MAX; }

  // active::Data
  bool run(unsigned database, std::span<const Bytes> words) override;
  void log(unsigned first_database, Bytes commands, unsigned last_database) override;
  void insert(unsigned database, persist::OwnedEntry entry) override;
  store::Keyspace& keyspace() override { return node_.keyspace(); }
  UnixMs now() const override { return node_.env().unix_ms(); }
  void on_conflict(active::Conflict conflict) override;
  bool is_home_of(Bytes key) const override;

  std::size_t memory_bytes() const override;
  std::size_t page_bytes() const override { return page_bytes_; }

 private:
  friend class HeldBytes;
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
  // What `work` allocates does not count for maxmemory while it runs, and is measured after it.
  template <class Work>
  void run_and_measure(const Work& work);
  void on_lock(Bytes key);
  void publish(Bytes name, Bytes text);

  Node& node_;
  SiteDisk disk_{node_};
  active::Rules rules_;
  commands::Session session_;
  std::unique_ptr<Known> known_;
  std::uint64_t generation_ = 0;
  bool has_trimmed_alone_ = false;  // since the journal was last at rest
  std::unique_ptr<log::Reader> reader_;
  std::string entries_;
  Bytes unread_;  // the end of entries_ that the site has still to read
  // Where own writes end in the log: their position, and the offset.
  std::deque<std::pair<active::Position, log::Offset>> own_ends_;
  resp::Output replies_;

  std::deque<active::Conflict> conflicts_;
  std::array<std::uint64_t, active::Conflict::kKinds> conflict_counts_{};
  std::uint64_t merged_ = 0, merged_removals_ = 0;
  std::atomic<std::uint64_t> locks_ = 0;
  std::atomic<std::size_t> bytes_ = 0;  // maxmemory leaves them out, so they are never stale
  std::atomic<std::size_t> page_bytes_ = 0;
  const std::shared_ptr<std::atomic<std::size_t>> held_bytes_ =
      std::make_shared<std::atomic<std::size_t>>();
  std::atomic<std::uint64_t> receiving_from_ = UINT64_MAX;
  const ThreadMemory main_memory_ = node_.env().thread_memory();
  std::atomic<std::int64_t> at_work_from_ = kNotAtWork;  // of main_memory_
};

// Messages between sites, which maxmemory leaves out as it does the buffers of replicas. Any
// thread.
class HeldBytes {
 public:
  explicit HeldBytes(const SiteData& data) : total_(data.held_bytes_) {}
  ~HeldBytes() { set(0); }
  HeldBytes(const HeldBytes&) = delete;

  void set(std::size_t bytes) { *total_ += bytes - bytes_.exchange(bytes); }
  void add(std::size_t bytes) { set(bytes_ + bytes); }
  void remove(std::size_t bytes) { set(bytes_ - bytes); }

 private:
  const std::shared_ptr<std::atomic<std::size_t>> total_;
  std::atomic<std::size_t> bytes_ = 0;
};

const char* name_of(active::Conflict::Kind kind);

}  // namespace banyan::node
