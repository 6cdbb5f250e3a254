// DroppedWrites: before a node replaces its data with those of a primary that lacks some of its
// writes, it saves these to a file. The file has the writes themselves, for `redis-cli --pipe`, if
// the log still holds them all, and is a snapshot otherwise.
//
// Vocabulary   *Common* is the offset up to which both nodes have the same bytes
//              (protocols/replication/dropped.h). A Banyan primary reports it. For a Redis whose
//              history we do not share, it is the offset that a replica acknowledged while this
//              node was the primary.
// Invariants   The data stay until the file is on the disk. There is one file for each end of a
//              history, even if the synchronisation starts several times.
// Threads      The main worker's; the file is made in the background. INFO reads alone.
// Failure      If the file cannot be written, error() says why, and the data must not be replaced.
//              A node without persistence only logs the loss, because it must work without a disk.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>

#include "base/result.h"
#include "data/log/offset.h"
#include "node/storage/dropped_files.h"
#include "protocols/replication/types.h"

namespace banyan::node {

class Node;

// Whether the node has save points or an append-only file.
bool is_persistent(const Node& node);

class DroppedWrites {
 public:
  explicit DroppedWrites(Node& node) : node_(node) {}

  void start();
  void tick();
  // This node is the primary of this history, and a replica has it up to `end`.
  void on_copied(const log::ReplicationId& own, log::Offset end);
  // An administrator points this replica to another primary while it is in step, so its present
  // primary has all its writes.
  void on_transfer();
  // This former primary has moved its data to other nodes, but does not know yet whether they will
  // keep them. Until on_moved(), no snapshot replaces the data. False if a file is being written.
  bool on_moving();
  // `are_safe`: the other nodes have saved the data, so nothing is dropped with them.
  void on_moved(bool are_safe);
  void on_settled() { error_.clear(); }  // this node is now a primary, or is in step
  // A snapshot will replace our data. `theirs` has the ends of the primary's histories, newest
  // first.
  void on_offer(std::span<const replication::Position> theirs);

  // Reports `count` more writes in this file, which another part of the node has written.
  void on_file(const std::string& name, std::uint64_t count);

  bool is_saving() const { return is_saving_; }
  const std::string& error() const { return error_; }
  // The number of writes that were dropped since the start. A snapshot counts with its keys.
  std::uint64_t count() const { return count_; }
  const std::vector<std::string>& files() const { return files_; }  // in `dir`, the oldest first

 private:
  std::optional<log::Offset> common(std::span<const replication::Position> theirs) const;
  bool save_writes(log::Offset common);
  void save_snapshot();
  void finish(const Result<std::string>& name, std::uint64_t count, Bytes what);
  void look_at_files(const std::string& newest);
  DroppedFiles folder() const;

  // What is being saved, or has been: the writes after `common`, or all data.
  struct Part {
    replication::Position last_write;
    std::optional<log::Offset> common;
    bool operator==(const Part&) const = default;
  };

  Node& node_;
  log::ReplicationId copied_of_;  // the history to which copied_ refers
  log::Offset copied_;
  std::optional<Part> part_;
  bool is_saving_ = false, awaits_turn_ = false;
  std::vector<replication::Position> later_offer_;  // an offer that arrived during a save
  std::string error_;
  std::uint64_t count_ = 0;
  std::vector<std::string> files_;
  Instant looked_at_{};
};

}  // namespace banyan::node
