// AofFiles: the files of a node's append-only directory, and what is done to them on the disk. It
// carries out what AofPlan (protocols/storage/aof_plan.h) has decided.
//
// Vocabulary   Base, increments, manifest: see data/persist/aof_manifest.h.
// Threads      The main worker's, but thread(). Slow work has a thread of its own, not that of
//              snapshots: a sync never waits for one.
// Failure      At every moment the manifest names one complete set of files: a commit replaces it
//              completely, or not at all.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/env.h"
#include "base/yield_point.h"
#include "data/persist/aof_folder.h"
#include "node/storage/aof_writer.h"
#include "node/storage/disk_thread.h"
#include "node/storage/snapshots.h"

namespace banyan::node {

class Node;

class AofFiles {
 public:
  AofFiles(Node& node, std::shared_ptr<AofWriter> writer)
      : node_(node), writer_(std::move(writer)) {}

  // Reads which files there are.
  Result<> open();
  const std::string& path() const { return folder_->path(); }  // requires: open() has succeeded
  // At the start: makes what is missing, and the writer append to the last increment.
  struct Sizes {
    std::uint64_t sealed_bytes = 0, base_bytes = 0;  // of the other files, and of the base alone
  };
  Result<Sizes> begin(bool needs_new_base);
  void remove_history();

  // --- A rewrite. `done` is not called for one that drop_rewrite() has ended.
  using Done = std::function<void(const Result<>&)>;
  // Chooses the new names. If `created` is given, it also creates the increment.
  void prepare_rewrite(Done created);
  Snapshots::Base new_base() const;
  std::unique_ptr<File> take_increment() { return std::move(*rewrite_->file); }
  // Puts the new base and increment in place of the old files.
  void commit_rewrite(bool has_successor, Done done);
  void drop_rewrite();

  // Runs `work` on the files' thread, then `done` on the main worker with its result.
  void offload(std::move_only_function<Result<>()> work,
               std::move_only_function<void(const Result<>&)> done);
  // Null in a world without threads, and before open(). Any thread.
  Loop* thread() const { return thread_.loop(); }

 private:
  // The new files replace the old ones: this either happens completely or is cancelled.
  struct Commit {
    Yielding<std::mutex> mutex;
    bool is_cancelled = false;
    std::optional<persist::AofManifest> manifest;  // what the disk says, when it has happened
    std::vector<std::unique_ptr<File>> removed;    // to be closed where it may take a while
  };
  struct Rewrite {
    persist::AofFile base, increment;
    std::shared_ptr<std::unique_ptr<File>> file = {};  // the increment's, once it is there
    std::shared_ptr<Commit> commit = {};               // once the base is written
  };

  void remove_leftovers();
  Result<persist::AofFile> write_base();
  Result<> replace_files();
  Result<Sizes> open_last();
  void remove_new_files();

  Node& node_;
  std::shared_ptr<AofWriter> writer_;
  DiskThread thread_{node_};
  std::optional<persist::AofFolder> folder_;
  persist::AofManifest manifest_;
  std::optional<Rewrite> rewrite_;
};

}  // namespace banyan::node
