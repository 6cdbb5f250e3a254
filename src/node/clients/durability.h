// Durability: the interface of the append-only file for workers and replication.
//
// Threads   Any worker's, outside the gate, where stated; the rest the main worker's.
#pragma once

#include <cstdint>
#include <functional>

#include "base/env.h"
#include "data/log/offset.h"

namespace banyan::node {

class Durability {
 public:
  // It is called with false if the promised durability cannot be reached. The replies must then not
  // be sent.
  using Release = std::move_only_function<void(bool is_safe)>;

  // The number of times that this node has stopped being the leader of its voters. It changes only
  // while no other worker runs commands. Replies from before a change must no longer be sent.
  virtual std::uint64_t terms_over() const { return 0; }

  // For any worker, at the end of its turn.
  virtual bool is_on() const = 0;
  // Called if some replies of this turn contain data. The caller is inside the gate, so the role
  // cannot change.
  virtual void before_data_leave(Loop& /*loop*/) {}
  // Writes to the append-only file what must be written before replies, and waits a short time for
  // the sync if the policy promises one. Returns whose replies must wait for when_safe(). While the
  // disk fails, only the replies to writes that are not on it wait. `loop` is the caller's.
  enum class Waits : std::uint8_t { none, writers, all };
  virtual Waits before_replies(Loop& loop) = 0;
  // How long to wait for more writes that can share the next sync: 0 if nothing waits for a sync,
  // or the disk is fast.
  virtual Duration gathering_time() const = 0;
  // Up to this offset, the log is as safe as the policy promises.
  virtual log::Offset safe() const = 0;
  // Runs `release` on `loop` when everything that is now in the log is as safe as the policy
  // promises. For clients that wrote nothing, it also runs when the disk fails.
  virtual void when_safe(Loop& loop, Release release, bool are_writers) = 0;

  // Reports to Replication::on_disk() which part of the log is on the disk.
  virtual void report() = 0;
  // A client waits for the disk (WAITAOF): sync now instead of at the next regular time, if the
  // file is synced at all.
  virtual void on_wait() = 0;
  // The history of entries appended from now on. Alone on the node.
  virtual void on_history(const log::ReplicationId& history) = 0;
  // The log is about to continue with another history, to which the content of the files does not
  // belong.
  virtual void on_new_data() = 0;

 protected:
  ~Durability() = default;
};

}  // namespace banyan::node
