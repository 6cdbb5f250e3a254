// Aof: the append-only file of a node. The log is written there before replies are sent, and a new
// base replaces increments that have grown too long. This is the driver of AofPlan
// (protocols/storage/aof_plan.h), which decides; AofFiles does what concerns the directory, and
// AofWriter appends.
//
// How it works With appendfsync always, a worker waits for the disk before it sends the replies of
//              a turn; one sync serves all workers that wait. If it takes long, only the replies
//              wait, and the worker goes on. With other policies, replies are sent as soon as the
//              kernel has the bytes.
// Threads      The main worker's, except for the functions of Durability. Syncs have a thread of
//              their own.
// Failure      While the file cannot be written, writes are refused (MISCONF), those in progress
//              get no reply, and writing is tried again at each tick. After a failed sync, the
//              content of the files is unknown: a new base and a new increment replace them. A
//              disk that does not answer at all is noticed by storage::DiskWatch.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "node/clients/durability.h"
#include "node/storage/aof_files.h"
#include "node/storage/aof_writer.h"
#include "protocols/storage/aof_plan.h"

namespace banyan::node {

class Node;

class Aof final : public Durability {
 public:
  explicit Aof(Node& node);
  ~Aof();

  // At the start, after the data are loaded and before any client writes. Blocks on the disk.
  // `needs_new_base`: the existing files cannot be continued.
  Result<> begin(bool needs_new_base);
  // CONFIG SET appendonly.
  Result<> enable();
  void disable();
  bool is_enabled() const { return plan_.state() != storage::AofPlan::State::off; }
  const storage::AofPlan& core() const { return plan_; }

  bool is_on() const override { return is_promised_; }
  Waits before_replies(Loop& loop) override;
  Duration gathering_time() const override;
  log::Offset safe() const override {
    if (is_recovering_) return safe_before_;
    return syncs_ ? writer_->synced() : writer_->written();
  }
  void when_safe(Loop& loop, Release release, bool are_writers) override;

  // BGREWRITEAOF, also while the file is off. False: it starts when the running snapshot has ended.
  Result<bool> rewrite();
  void on_new_data() override;
  void on_promotion() { tell(storage::aof::Promoted{}); }
  void on_history(const log::ReplicationId& history) override { writer_->set_history(history); }

  void tick();
  void report() override;
  void on_wait() override { tell(storage::aof::DiskAwaited{}); }
  void write() { writer_->write(); }  // all that the log has, without a sync
  // DEBUG AOF-FLUSH-SLEEP: the delay before each write that replies wait for.
  void set_write_delay(Duration delay) { write_delay_ = delay; }
  void on_settings();
  Result<> on_directory();  // the node may have moved to another
  // Before the node ends, when no client writes any more. False: not everything is on the disk.
  bool finish();

  struct Figures : storage::AofPlan::Stats {
    bool is_rewriting = false, is_scheduled = false;
    Duration rewriting_for{};
    std::uint64_t bytes = 0;  // of all files
    std::int64_t waiting_bytes = 0;
    bool is_syncing = false;
  };
  Figures figures() const;
  // Whether the files contain everything that was promised.
  bool is_complete() const { return plan_.state() == storage::AofPlan::State::complete; }
  // Whether that is still true after finish().
  bool has_all_writes() const { return is_complete() && !writer_->has_failed(); }

 private:
  struct WaitingReplies {  // replies of one turn of a worker
    log::Offset end;       // all before it must be safe
    Loop* loop;
    Release release;
    bool are_writers;
  };

  void tell(const storage::aof::Event& event);
  storage::aof::View view() const;
  void publish();
  void carry_out(const storage::aof::Actions& actions);
  void prepare_rewrite(bool with_increment);
  void start_base(storage::aof::StartBase::Increment increment);
  void commit_rewrite(bool has_successor);
  void drop_rewrite();
  void write_rest();
  void sync();  // any thread
  void on_synced();
  void release_replies();
  void set_policy(const std::string& error);
  void publish_disk();

  Node& node_;
  std::shared_ptr<AofWriter> writer_;
  AofFiles files_;
  storage::AofPlan plan_;
  // The plan's promise, for all workers.
  std::atomic<bool> is_promised_ = false, syncs_ = false, is_recovering_ = false;
  std::atomic<bool> hangs_ = false;  // the disk
  std::atomic<log::Offset> safe_before_ = log::Offset();
  bool is_writing_ = false;
  std::atomic<bool> is_awaited_ = false;  // the sync under way, by the main worker
  std::atomic<Duration> write_delay_ = Duration{0};
  std::vector<WaitingReplies> waiting_;
};

}  // namespace banyan::node
