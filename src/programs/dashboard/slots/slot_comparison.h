// SlotComparison: makes sure that the target of a SlotCopy has what its source has, while clients
// write. They can differ though each command has succeeded: the target lets a key expire before it
// hears that the source has prolonged it; it evicts keys; it is flushed.
//
// How it works  A script takes the prints of some keys at the source, and writes a mark. Where the
//               mark stands in the stream of changes, the same script goes to the target. Keys
//               that differ are read with another mark, and replaced at that place.
// Vocabulary    The *print* of a key: its type, its size, whether it expires, and a checksum of up
//               to 64 KiB of a string or of up to 128 elements. A key is *unsure* until it was
//               compared or replaced, and again after each change that builds on its value.
// Threads       The loop's.
// Failure       on_failed; then it is of no use any more. No callback runs inside a call.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "changes/output.h"
#include "programs/dashboard/core/caller.h"

namespace banyan::dashboard::slots {

class SlotComparison {
 public:
  struct Listener {
    std::function<bool(Bytes key)> has;  // it is one of those that move
    std::function<void(const std::string& why)> on_failed;
    std::function<void()> on_step;  // is_asking() or is_level() may have changed
  };
  // `token`: differs from that of any other comparison.
  SlotComparison(Caller& caller, changes::Output& output,
                 std::pair<std::string, std::string> servers, std::string token, Listener listener);
  ~SlotComparison() { *is_ended_ = true; }

  void prepare(std::function<void()> next);  // before anything is written to the target
  // `next` is called if the target has neither evicted keys nor been flushed since.
  void check_target(std::function<void()> next);
  // The same, if no other dashboard has begun a copy or a sweep there.
  void check_permit(std::string permit, std::function<void()> next);

  void begin();  // the snapshot has been passed on
  void on_changed(Bytes key) { unsure_.emplace(key); }
  void on_mark(Bytes mark);  // all before it has been added to the output
  void go_on();
  bool take_question();  // whether the output has got one since the last call
  void on_delivered();   // the batch with that question

  bool is_asking() const { return stage_ == Stage::asking; }  // the stream must wait
  bool is_near() const { return is_scanned_ && unsure_.size() + wrong_.size() <= kKeysAtOnce; }
  bool is_level() const { return is_scanned_ && stage_ == Stage::idle && unsure_.empty(); }

 private:
  static constexpr std::size_t kKeysAtOnce = 250, kValuesAtOnce = 50;
  enum class Stage : std::uint8_t { early, idle, scanning, asking, marked, added, delivering };
  using Replies = std::vector<resp::Value>;

  void ask(const std::string& server, const std::vector<client::Words>& commands,
           std::function<void(const Replies& replies)> next);
  void scan();
  void ask_source(const std::vector<client::Words>& commands);
  void take_prints();
  void take_values();
  void compare();
  void replace();
  std::string mark() const { return token_ + "-" + std::to_string(round_); }

  Caller& caller_;
  changes::Output& output_;
  const std::string source_, target_, token_;
  const Listener listener_;
  const std::shared_ptr<bool> is_ended_ = std::make_shared<bool>(false);
  Stage stage_ = Stage::early;
  std::string cursor_ = "0", evicted_;
  bool is_scanned_ = false, has_values_ = false, is_overtaken_ = false;
  std::set<std::string> unsure_;
  std::vector<std::string> wrong_, asked_;
  Replies told_;  // of `asked_`
  std::uint64_t round_ = 0;
};

}  // namespace banyan::dashboard::slots
