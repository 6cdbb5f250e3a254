// RedisOutput: writes changes to another Redis server, or to the primary of a group with Sentinels.
//
// How it works  Each batch is a transaction that also stores the progress on the target, in a key
//               whose value is never the same twice. The key is watched. It is also read after each
//               batch, on each new connection and once a second, which is called a *poll*. Its
//               value shows whether a batch without a reply has run, and whether the target has
//               lost data or has been written to by another relay of the same name. In the last two
//               cases, the copy resumes from the progress in the key, as soon as the key has
//               stopped changing. A large value of a snapshot is built before its batch is sent
//               (protocols/migration/temporary_key.h).
// Invariants    A batch runs only on the state for which it was made, so no change takes effect
//               twice or is skipped.
// Threads       The loop's thread.
#pragma once

#include <set>
#include <string>

#include "changes/index_copies.h"
#include "changes/output.h"
#include "changes/redis_batch.h"
#include "changes/target_search.h"
#include "client/router.h"

namespace banyan::changes {

class RedisOutput final : public Output {
 public:
  struct Settings {
    client::Deployment target;
    std::string name;             // distinguishes this relay from others with the same target
    bool empties_target = false;  // remove the keys that a snapshot lacks
    // If set, the progress key must hold this value at the start, and any change of that key by
    // another client is a fatal error.
    std::optional<std::string> permit = {};
    bool yields = false;  // to the clients of a target that offers that
  };
  RedisOutput(Env& env, OutputOwner& owner, Settings settings);
  ~RedisOutput() override { loop_.cancel(timer_); }
  RedisOutput(const RedisOutput&) = delete;
  RedisOutput& operator=(const RedisOutput&) = delete;

  void start(Found found) override;
  void begin_snapshot(const Part& part, Bytes history) override;
  void add_key(Bytes, std::int64_t database, const persist::RdbKey& key, int version) override;
  void add_function(Bytes code) override;
  void add_indexes(const Command& command) override;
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
  Bytes run() const override { return run_; }
  bool may_doubt() const override;
  std::size_t size() const override { return batch_.size() + doubts_.size() + (flushes_ ? 1 : 0); }
  void send(Progress progress, bool noted, Done done) override;

 private:
  struct Doubt {
    Part part;
    bool is_forced;
  };
  // A batch that is being sent.
  struct PendingBatch {
    RedisBatch batch;
    std::string record;  // the value that the batch stores in the progress key
    std::vector<Doubt> doubts;
    IndexCopies::Batch indexes;
    std::optional<Questions> first = {};  // these commands go before those of the batch
    bool is_ready = true;
    Done done;
    std::string long_argument = {};  // of the last transaction; see describe_long_argument()
    std::size_t built = 0;           // of its large keys
    unsigned losses = 0;             // of their temporary keys
  };

  void clear_if_due();
  void find_strays(Part part);
  void go_on();
  void ask(Questions questions, void (RedisOutput::*take)(const Replies&));
  void poll();
  void on_polled(const Replies& replies);
  void on_first_poll(const std::string& record);
  void on_identified(const Replies& replies);
  void on_selected(const Replies& replies);
  void on_indexes_listed(const Replies& replies);
  void send_piece(LargeKey& large);
  void on_piece_sent(const Replies& replies);
  void on_sent(const Replies& replies);
  void do_without_temporary_keys(Bytes refusal);
  void on_delivered(std::span<const resp::Value> results);
  void on_unexpected_record(const std::string& record);
  void try_again(const Error& error);
  std::int64_t home() const { return settings_.target.login.database; }

  Loop& loop_;
  OutputOwner& owner_;
  const Settings settings_;
  const std::string key_, token_;
  client::Router router_;
  RoutedLine line_;
  TargetSearch search_, stray_search_;
  IndexCopies indexes_;
  client::SessionId session_ = client::SessionId::none;
  // The session is watching the progress key, which held `record_` when the watch began.
  bool is_watching_ = false;
  // The highest database that the session has selected successfully.
  std::int64_t last_database_ = 0;
  TimerId timer_ = TimerId::none;
  Found found_;

  bool has_position_ = false;  // the owner has resumed from the progress in the key
  std::string record_;         // the last known value of the progress key
  std::string run_;            // see upstream_relays.h
  // If the target was empty at the start, the shards that have written to it since.
  std::optional<std::set<std::string>> filled_by_;
  Instant rival_until_{};  // another relay is assumed to be active until then
  std::uint64_t batches_ = 0, keys_ = 0;
  bool may_probe_ = true, may_build_ = true;

  RedisBatch batch_;
  // The replication ids of snapshots that have begun. Each is kept until the target has shown that
  // it has a different one.
  std::vector<std::string> new_histories_;
  std::size_t checked_histories_ = 0;  // how many of them were known when INFO was sent
  std::vector<Doubt> doubts_;
  bool flushes_ = false, is_clearing_due_ = false, has_flush_of_source_ = false;
  std::optional<PendingBatch> pending_;
};

}  // namespace banyan::changes
