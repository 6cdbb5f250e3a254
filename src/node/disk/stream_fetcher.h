// StreamFetcher: brings the cold values back into memory that the next writes of the replication
// stream need, so that a replica applies them without blocking on the disk.
//
// How it works At a write with a cold value, the stream waits. The values of the writes that have
//              arrived behind it are read at the same time. The stream also waits while the disk
//              holds the writers.
// Invariants   A write waits for its values once. If one is still missing then, the write reads it
//              itself (commands/cold_values.h).
// Threads      The main worker's, inside the gate and without locks.
#pragma once

#include "dispatch/cold_keys.h"
#include "node/node.h"

namespace banyan::node {

class StreamFetcher {
 public:
  explicit StreamFetcher(Node& node) : node_(node) {}

  struct Next {
    unsigned database;
    std::span<const Bytes> words;
    std::span<const std::vector<std::string>> block;  // the commands that it runs, if it is EXEC
    Bytes rest;                                       // the stream behind it
  };
  // Returns true if this command cannot be applied yet.
  bool must_wait(const Next& next);
  // Returns true if must_wait() has returned true, and would not do so for the same reason again.
  bool may_go_on() const;
  bool is_waiting() const { return is_waiting_; }
  // While this is set, must_wait() blocks instead. That is for the last writes of a link that ends.
  void set_urgent(bool is_urgent) { is_urgent_ = is_urgent; }
  void reset() { is_waiting_ = has_fetched_ = false; }

 private:
  void add(dispatch::ColdKeys& keys, std::span<const Bytes> words) const;
  void add_ahead(dispatch::ColdKeys& keys, Bytes stream) const;

  Node& node_;
  bool is_waiting_ = false, is_reading_ = false, has_fetched_ = false, is_urgent_ = false;
};

}  // namespace banyan::node
