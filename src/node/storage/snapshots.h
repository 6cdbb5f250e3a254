// Snapshots: runs the walk for a file or for the sockets of replicas, one at a time, and owns the
// RDB file on disk. A file may also be the *base* of an append-only file.
//
// Threads   The main worker's; files are written by the loop's background thread.
// Failure   If a file cannot be written, the old one stays, and the walk goes on without output.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "data/persist/rdb_file.h"
#include "node/storage/file_locks.h"
#include "node/storage/rdb_walk.h"

namespace banyan::node {

class Node;

// The component that requests snapshots for replicas.
class SocketSnapshotOwner {
 public:
  virtual void on_socket_snapshot_over() = 0;

 protected:
  ~SocketSnapshotOwner() = default;
};

struct SaveStats {
  // The time of the last successful save, or of the start: for LASTSAVE and the save points.
  UnixMs last_save_ms = 0;
  Instant last_save{};
  Instant last_attempt{};
  std::uint64_t failures_in_a_row = 0;
  std::int64_t last_seconds = -1;  // how long the last background save took
  std::uint64_t saves = 0;
  std::uint64_t dirty_at_save = 0;  // of the node's change count

  bool last_ok() const { return failures_in_a_row == 0; }
};

class Snapshots {
 public:
  explicit Snapshots(Node& node);
  ~Snapshots();

  bool is_running() const { return walk_ != nullptr; }
  bool is_saving() const { return file_ != nullptr && kind_ == Kind::save; }
  bool is_rewriting() const { return is_running() && kind_ == Kind::base; }
  Duration running_for() const;
  // About how much of the file has been written; empty unless one is being written.
  std::optional<std::int64_t> file_bytes() const;
  const RdbWalk* walk() const { return walk_.get(); }
  const SaveStats& stats() const { return stats_; }
  SaveStats& stats() { return stats_; }

  // The data are *torn* while a replica holds a part of a transaction, or has freed its data to
  // load others. No file is begun then, since the next start would take it for a copy.
  void set_torn(bool is_torn) { is_torn_ = is_torn; }
  bool is_torn() const { return is_torn_; }

  // Requires !is_running(). `over` gets the result, also if the snapshot cannot start.
  using Over = std::move_only_function<void(bool ok, std::int64_t bytes)>;
  // `at_cut` runs alone on the node, at the cut.
  Result<> start_file(Over over, const std::function<void()>& at_cut = [] {});
  // The same, as soon as no other snapshot is running.
  void start_file_when_free(Over over);
  // False if none is scheduled.
  bool cancel_scheduled();
  void tick();
  // The same for a base, which does not count for save points.
  struct Base {
    std::string path;
    bool as_commands = false;  // instead of RDB
  };
  Result<> start_base(const Base& base, Over over, const std::function<void()>& at_cut);
  // The same for a file that no start will load. It may also have half a transaction.
  Result<> start_copy(const std::string& path, Over over);
  struct Content {
    bool with_keys;
    config::RdbFormat format;
    bool is_compressed_later = false;  // as a whole, which gains more than value by value
  };
  // The targets must outlive the walk, or be dropped.
  void start_sockets(const std::vector<RdbTarget*>& targets, SocketSnapshotOwner& owner,
                     const std::function<void()>& at_cut, const Content& content);
  void drop_target(RdbTarget& target);
  // SAVE: saves everything before it returns. The caller gets the error; a failure does not make
  // the node refuse writes.
  Result<> save_now();
  Result<> write_base_now(const Base& base);
  // Decides whether writes must be refused, from the settings stop-writes-on-bgsave-error and save.
  void refresh_policy();
  // Ends a running snapshot at once: no file is created, and sockets get no more of it.
  void stop();

  // Cancels the current save to a file, if there is one: the walk goes on to its end without
  // output, and its requester is told that there is no file.
  void cancel_file();

  // Runs a slice of the walk; true if it could continue at once.
  bool step();
  FileLocks& locks() { return locks_; }
  std::string path() const;
  // The path of the last saved file: the settings may have changed since.
  const std::string& saved_path() const { return saved_path_; }

 private:
  class FileTarget;
  enum class Kind : std::uint8_t { save, base, copy };
  RdbWalk::Options options() const;
  bool is_last() const;
  void note_success();
  void begin(const std::function<void()>& at_cut, std::optional<Content> content,
             bool as_commands = false);
  void end_walk();
  Result<std::unique_ptr<persist::RdbFileWriter>> open(Base file);
  Result<> start(const Base& file, Over over, const std::function<void()>& at_cut);
  void on_file_over(bool ok, const std::string& error, std::int64_t bytes);
  void on_save_over(bool ok, const std::string& error);
  Result<> write_now(const Base& file);

  Node& node_;
  FileLocks locks_{node_};
  std::unique_ptr<RdbWalk> walk_;
  std::unique_ptr<FileTarget> file_;
  Kind kind_ = Kind::save;  // what is being written, or was last
  bool is_torn_ = false;
  SocketSnapshotOwner* socket_owner_ = nullptr;
  Over over_;
  bool is_file_wanted_ = false;  // when no other snapshot is under way
  Over wanted_over_;
  SaveStats stats_;
  KeyDelay delay_;
  std::uint64_t dirty_at_cut_ = 0;
  Instant started_{};
  Instant rests_until_{};
  std::uint64_t reads_seen_ = 0;  // of the main worker's clients, at the last slice
  std::uint64_t files_created_ = 0;
  std::string saved_path_;
  // Held while a new file replaces the old one.
  std::shared_ptr<std::mutex> committing_ = std::make_shared<std::mutex>();
};

}  // namespace banyan::node
