// SlotCopy: brings the keys of some slots from one primary to another, and then each change of
// them.
//
// How it works  It follows the source as a replica does, and passes on what is of these slots.
//               Then a SlotComparison looks at each of these keys.
// Invariants    One SlotCopy writes to a target: a later one makes the writes of an earlier one
//               fail, also when that was frozen meanwhile.
// Threads       The loop's.
// Failure       on_failed, perhaps several times; then it is of no use any more. No callback runs
//               inside a call, but they must not destroy it.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "changes/follower.h"
#include "changes/redis_output.h"
#include "programs/dashboard/slots/slot_comparison.h"

namespace banyan::dashboard::slots {

class SlotCopy final : private changes::ChangeSink, private changes::OutputOwner {
 public:
  struct Route {
    Address source, target;
    std::vector<bool> slots;
    client::Login login;
    std::string permit;  // what kCopyKey holds at the target, until a later copy or sweep begins
  };
  struct Listener {
    std::function<void(const std::string& why)> on_failed;
    std::function<void()> on_drained;
  };

  SlotCopy(Env& env, Caller& caller, Route route, Listener listener);
  ~SlotCopy();

  bool is_whole() const { return is_whole_; }  // the snapshot
  // All keys are there and were compared, and little is on its way.
  bool is_near() const;
  std::int64_t keys() const { return keys_; }
  // on_drained() comes when all before this write to the source has arrived, and is equal.
  void expect_mark(std::string mark) { mark_ = std::move(mark); }

 private:
  void on_snapshot_begin() override;
  void on_key(std::int64_t database, const persist::RdbKey& key, int version) override;
  void on_function(Bytes) override {}
  void on_snapshot_end(const changes::StreamPosition&) override;
  void on_change(const changes::Change& change) override;
  void on_log_line(const LogLine&) override {}
  void on_trouble(const Error& error) override { listener_.on_failed(error.describe()); }
  void on_hopeless(const Error& error) override { listener_.on_failed(error.describe()); }
  std::optional<Address> primary() const override { return route_.source; }
  void start_over() override {}

  bool wants(const changes::Command& command);
  bool has(Bytes key) const;
  void send();
  void tick();

  Loop& loop_;
  const Route route_;
  const Listener listener_;
  changes::RedisOutput output_;
  changes::Follower follower_;
  SlotComparison comparison_;
  bool has_begun_ = false, is_whole_ = false, is_sending_ = false, is_marked_ = false,
       is_drained_ = false;
  std::string mark_;
  std::int64_t keys_ = 0;
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::dashboard::slots
