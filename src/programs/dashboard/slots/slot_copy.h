// SlotCopy: brings the keys of some slots from one primary to another, and then each change of
// them.
//
// How it works  A Copier does the work. After the snapshot, it is given every key of the slots to
//               compare, so a move does not rest on the copy alone. It compares a key again when
//               that has changed, unless the key is large.
// Invariants    One SlotCopy writes to a target: a later one makes the writes of an earlier one
//               fail, also when that was frozen meanwhile. Nothing is written to the source.
// Threads       The loop's.
// Failure       on_failed, perhaps several times; then it is of no use any more. No callback runs
//               inside a call, but they must not destroy it.
#pragma once

#include <functional>
#include <limits>
#include <string>
#include <vector>

#include "changes/copier.h"
#include "changes/key_walk.h"

namespace banyan::dashboard::slots {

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
    std::function<void()> on_drained;
  };

  SlotCopy(Env& env, Route route, Listener listener);
  ~SlotCopy() { loop_.cancel(timer_); }
  SlotCopy(const SlotCopy&) = delete;
  SlotCopy& operator=(const SlotCopy&) = delete;

  bool is_whole() const { return is_whole_; }  // the snapshot
  // All keys are there and were compared, and little is on its way.
  bool is_near() const;
  std::int64_t keys() const { return static_cast<std::int64_t>(copier_.counters().snapshot_keys); }
  std::int64_t bytes() const {
    return static_cast<std::int64_t>(copier_.counters().snapshot_bytes);
  }
  // on_drained() comes when all that was written to the source until now has arrived, and is equal.
  void drain();

 private:
  changes::CopySettings copy_settings() const;
  void fail(const std::string& why) { listener_.on_failed(why, false); }
  void on_step();
  void walk();
  void check_source();
  void check_target(Task next);
  void tick();

  Loop& loop_;
  const Route route_;
  const Listener listener_;
  changes::Copier copier_;
  changes::ServerLine source_line_, target_line_;
  changes::KeyWalk walk_;
  bool is_whole_ = false, is_drained_ = false;
  std::uint64_t snapshots_ = 0;         // that had begun when one was whole or had brought keys
  std::optional<std::string> evicted_;  // the target's count of evicted keys at the start
  Instant in_touch_at_;                 // with the source
  // The least that it has been behind since all keys were listed, and when that was reached.
  std::int64_t least_behind_ = std::numeric_limits<std::int64_t>::max();
  Instant nearer_at_{};
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::dashboard::slots
