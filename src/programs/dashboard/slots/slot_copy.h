// SlotCopy: copies the keys of some slots from one primary to another, and then every change to
// those keys.
//
// How it works  A Copier does the work. After the snapshot, it is given every key of the slots to
//               compare, so a move does not rely on the copy alone. It compares a key again when
//               that has changed, unless the key is large.
// Invariants    Only one SlotCopy writes to a target. A newer one makes the writes of an older one
//               fail, even if the older one was frozen meanwhile. Nothing is written to the source.
// Threads       The event loop's thread.
// Failure       on_failed is called, possibly several times, and the object cannot be used
//               afterwards. Callbacks never run inside a call, but they must not destroy the
//               object.
#pragma once

#include <functional>
#include <limits>
#include <string>
#include <vector>

#include "changes/copier.h"
#include "changes/key_walk.h"

namespace banyan::dashboard::slots {

// Whether a server cannot be asked BANYAN.CUSTODY, because it is Redis or Valkey, or because the
// dashboard's user lacks the permission.
inline bool offers_no_custody(const resp::Value& reply) {
  return reply.text.starts_with("ERR unknown command") || reply.text.starts_with("NOPERM");
}

class SlotCopy {
 public:
  struct Route {
    Address source, target;
    std::vector<bool> slots;
    client::Login login;
    std::string permit;  // what kCopyKey holds at the target, until a later copy or sweep begins
  };
  struct Listener {
    // `is_final`: another attempt would fail in the same way.
    std::function<void(const std::string& why, bool is_final)> on_failed;
    std::function<void()> on_secured, on_drained;
  };

  SlotCopy(Env& env, Route route, Listener listener);
  ~SlotCopy() { loop_.cancel(timer_); }
  SlotCopy(const SlotCopy&) = delete;
  SlotCopy& operator=(const SlotCopy&) = delete;

  bool is_whole() const { return is_whole_; }  // the snapshot has been copied
  // Returns whether all keys have arrived and been compared, and the remaining lag is small.
  bool is_near() const;
  std::int64_t keys() const { return static_cast<std::int64_t>(copier_.counters().snapshot_keys); }
  std::int64_t bytes() const {
    return static_cast<std::int64_t>(copier_.counters().snapshot_bytes);
  }
  // Calls on_secured() when the target's group has secured and saved what has arrived so far.
  void secure();
  // Calls on_drained() when all writes that the source has received so far have reached the target
  // and compare equal.
  void drain();

 private:
  changes::CopySettings copy_settings() const;
  void fail(const std::string& why) { listener_.on_failed(why, false); }
  void on_step();
  void walk();
  bool has_little_left() const;
  void check_source();
  void check_target(Task next);
  void tick();

  Loop& loop_;
  const Route route_;
  const Listener listener_;
  changes::Copier copier_;
  changes::ServerLine source_line_, target_line_, custody_line_;
  changes::KeyWalk walk_;
  bool is_whole_ = false, is_drained_ = false;
  std::optional<std::uint64_t> last_batch_of_keys_;
  std::uint64_t snapshots_ = 0;         // the snapshot count when data first arrived
  std::optional<std::string> evicted_;  // the target's count of evicted keys at the start
  Instant in_touch_at_;                 // the last contact with the source
  // The smallest lag since all keys were listed, and when it was reached.
  std::int64_t least_behind_ = std::numeric_limits<std::int64_t>::max();
  Instant nearer_at_{};
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::dashboard::slots
