// RedisOutput: brings changes to another Redis, or the primary of a group with Sentinels.
//
// How it works  Each batch is a transaction that also stores the progress there, in a key whose
//               value is never the same twice. The key is watched, and read after each batch, on
//               each new connection and once a second. So it tells whether a batch without a reply
//               has run, and whether the target has lost data or has been written to by another
//               relay of the same name. In those two cases the copy continues from what the key
//               says, as soon as it has stopped changing.
// Invariants    A batch runs only on the state for which it was made, so no change takes effect
//               twice or is left out.
// Threads       The loop's.
#pragma once

#include <string>

#include "changes/output.h"
#include "changes/redis_batch.h"
#include "changes/target_search.h"
#include "client/router.h"

namespace banyan::changes {

class RedisOutput final : public Output {
 public:
  struct Settings {
    client::Deployment target;
    std::string name;             // of this relay, among those with the same target
    bool empties_target = false;  // of keys that a snapshot lacks
    // If it is set, the key must hold this at the start, and any foreign change of it is hopeless.
    std::optional<std::string> permit = {};
  };
  RedisOutput(Env& env, OutputOwner& owner, Settings settings);
  ~RedisOutput() override { loop_.cancel(timer_); }
  RedisOutput(const RedisOutput&) = delete;
  RedisOutput& operator=(const RedisOutput&) = delete;

  void start(Found found) override;
  void begin_snapshot(const Part& part, Bytes history) override;
  void add_key(Bytes, std::int64_t database, const persist::RdbKey& key, int version) override;
  void add_function(Bytes code) override;
  void end_snapshot(Bytes, const StreamPosition&) override { clear_if_due(); }
  void add(Bytes, const Change& change) override;
  void add_value(Bytes, const Key& key, const Held& held, std::optional<std::int64_t>) override {
    batch_.add_value(key, held);
  }
  void compare(Key&& key, Held&& held) override {
    batch_.add_comparison(std::move(key), std::move(held));
  }
  void doubt(const Part& part, bool is_certain) override;

  bool is_server() const override { return true; }
  bool may_doubt() const override;
  std::size_t size() const override { return batch_.size() + doubts_.size() + (flushes_ ? 1 : 0); }
  void send(Progress progress, bool noted, Done done) override;

 private:
  struct Doubt {
    Part part;
    bool is_forced;
  };
  // A batch on its way.
  struct Leaving {
    RedisBatch batch;
    std::string record;  // what it stores in the key
    std::vector<Doubt> doubts;
    bool flushes = false, is_ready = true;
    Done done;
  };

  void clear_if_due();
  void go_on();
  void ask(Questions questions, void (RedisOutput::*take)(const Replies&));
  void look();
  void on_looked(const Replies& replies);
  void on_first_look(const std::string& record);
  void on_identified(const Replies& replies);
  void on_selected(const Replies& replies);
  void on_sent(const Replies& replies);
  void on_delivered(std::span<const resp::Value> results);
  void on_foreign(const std::string& record);
  void try_again(const Error& error);
  std::int64_t home() const { return settings_.target.login.database; }

  Loop& loop_;
  OutputOwner& owner_;
  const Settings settings_;
  const std::string key_, token_;
  client::Router router_;
  RoutedLine line_;
  TargetSearch search_;
  client::SessionId session_ = client::SessionId::none;
  bool is_watching_ = false;        // the session watches the key, which held `record_` then
  std::int64_t last_database_ = 0;  // the highest that the session has been able to select
  TimerId timer_ = TimerId::none;
  Found found_;

  bool has_place_ = false;  // the owner continues from what the key holds
  std::string record_;      // as it was last read
  Instant rival_until_{};   // another relay is taken to be at work
  std::uint64_t batches_ = 0;
  bool may_probe_ = true;

  RedisBatch batch_;
  // Of snapshots that have begun, until the target has shown that it has another history.
  std::vector<std::string> new_histories_;
  std::size_t checked_histories_ = 0;  // of those, the ones that were known when it was asked
  std::vector<Doubt> doubts_;
  bool flushes_ = false, is_clearing_due_ = false;
  std::optional<Leaving> leaving_;
};

}  // namespace banyan::changes
