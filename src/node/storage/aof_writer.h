// AofWriter: appends the log to the append-only file, record by record (data/persist/aof_record.h),
// and syncs it to the disk.
//
// Vocabulary   *Written*: in the file, so it survives a crash of the process. *Synced*: on the
//              disk, so it survives a crash of the machine. The *successor* is the second file, of
//              a rewrite: everything behind the cut goes to both files, so that either is complete,
//              whether or not the rewrite succeeds.
// Invariants   A file holds whole records; the next record begins where it ends.
// Threads      write(), want_sync(), await_sync() and the figures: any thread. sync(),
//              sync_wanted() and swap(): the disk's thread, concurrently. The rest: the main
//              worker's. A mutex guards the state; it is not held during a sync.
// Failure      After a failed write, the file is cut back to its last whole record, and write()
//              tries again: the log keeps the missing bytes. After a failed sync, or if the file
//              cannot be cut back, its content is unknown: is_lost() is true until open(). A
//              successor that fails is dropped.
#pragma once

#include <atomic>
#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/env.h"
#include "base/yield_point.h"
#include "data/log/reader.h"

namespace banyan::node {

class AofWriter {
 public:
  AofWriter(Env& env, log::Log& log) : env_(env), log_(log) {}

  // Appends the log from `from` on, which it must still hold, to `file`, which now has `bytes`
  // bytes, all on the disk. An empty file begins with the database selected at `from`, because a
  // replica's log may not name it again.
  void open(std::unique_ptr<File> file, std::uint64_t bytes, log::Offset from, unsigned database);
  // Writes the log after `cut` to this empty file, too. Requires: is_open(), and nothing after
  // `cut` has been written.
  void add_successor(std::unique_ptr<File> file, log::Offset cut, unsigned database);
  void drop_successor();
  // Exchanges the file and the successor. False: there is no successor any more, or the file
  // still lacks a part of the log before the cut.
  bool swap();
  void close();
  // The content of the disk is unknown from now on.
  void give_up(const Error& error);
  bool is_open() const { return is_open_.load(std::memory_order_acquire); }

  // The history of entries appended from now on.
  void set_history(const log::ReplicationId& history);
  void set_timestamps(bool on) { timestamps_.store(on, std::memory_order_relaxed); }

  // Writes everything that is in the log. Cheap if there is nothing new.
  void write();
  bool is_writing() const { return is_writing_.load(std::memory_order_relaxed); }
  // Syncs everything written so far.
  enum class Files : std::uint8_t { first, both };
  void sync(Files which);
  // Writes and syncs everything, and leaves a mark that says so, if the next start would otherwise
  // write much of the file again (AofLoader::settle()).
  void finish();
  // Requests a sync of everything written so far. True: the caller must make sync_wanted() run.
  bool want_sync() { return wanted_.fetch_add(1) == 0; }
  void sync_wanted();  // until no request is left
  bool is_syncing() const { return wanted_.load() > 0; }
  // Shows that a slow disk still answers. Syncs of the manifest are counted, too.
  std::int64_t syncs_ended() const { return syncs_ended_.load(std::memory_order_relaxed); }
  void count_sync() { syncs_ended_.fetch_add(1, std::memory_order_relaxed); }
  Duration sync_time() const { return sync_time_.load(std::memory_order_relaxed); }  // on average
  // Waits until the bytes before `end` are synced. False: the sync failed or takes too long; then
  // further calls return at once until it is over.
  bool await_sync(log::Offset end);

  log::Offset written() const { return log::Offset(written_.load(std::memory_order_acquire)); }
  log::Offset synced() const { return log::Offset(synced_.load(std::memory_order_acquire)); }
  std::uint64_t file_bytes() const { return file_bytes_.load(std::memory_order_relaxed); }
  std::int64_t waiting_bytes() const { return is_open() ? log_.next() - written() : 0; }

  // The error of the last write or sync; empty if it succeeded.
  std::string error() const;
  bool has_failed() const { return has_failed_.load(std::memory_order_acquire); }
  bool is_lost() const { return is_lost_.load(std::memory_order_acquire); }

 private:
  struct Target {
    std::shared_ptr<File> file;
    std::uint64_t bytes = 0, synced = 0;  // in all; so many are on the disk
    std::uint64_t marked = 0;             // so many its last record says to be there
    unsigned database = 0;
    log::ReplicationId history = {};  // of the records behind its last line about it
    std::int64_t second = 0;          // that its last line about the time names
  };
  Result<> write_records();
  Result<> write_record();
  void take_histories(log::Offset up_to);
  std::size_t record_size() const;
  bool is_behind_cut() const { return successor_.file != nullptr && reader_->position() >= cut_; }
  bool mark_synced();
  Result<> append(Target& target, std::int64_t second, std::span<const Bytes> commands);
  void fail(const Error& error);
  void lose(const Error& error);

  Env& env_;
  log::Log& log_;
  mutable Yielding<std::mutex> mutex_;
  std::condition_variable sync_over_;
  std::unique_ptr<log::Reader> reader_;
  Target target_, successor_;
  log::Offset cut_;
  std::uint64_t session_ = 0;   // raised by open() and close()
  log::ReplicationId history_;  // of the next record
  // Changes of the history behind what is written, with the offsets at which they begin.
  std::deque<std::pair<log::Offset, log::ReplicationId>> coming_histories_;
  std::vector<Bytes> pieces_;
  std::string record_, error_;
  std::atomic<std::uint64_t> file_bytes_ = 0;
  std::atomic<std::int64_t> written_ = 0, synced_ = 0, syncs_ended_ = 0;
  std::atomic<Duration> sync_time_ = Duration{0};
  std::atomic<unsigned> wanted_ = 0;  // how often since the sync under way began
  std::atomic<bool> is_open_ = false, timestamps_ = false, has_failed_ = false, is_lost_ = false;
  std::atomic<bool> is_slow_ = false;  // the sync under way
  std::atomic<bool> is_writing_ = false;
};

}  // namespace banyan::node
