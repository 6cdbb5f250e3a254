// RedisOutput: brings changes to another Redis, or the primary of a group with Sentinels.
//
// How it works  Each batch is a transaction that also notes its position there, in a key. Where a
//               reply is missing, the key tells whether the batch has run; and since the key is
//               watched, a batch that arrives late does nothing once another one has changed it.
// Invariants    No change takes effect twice. Within a snapshot, keys are replaced, and there is no
//               position.
// Threads       The loop's.
#pragma once

#include <string>

#include "changes/output.h"
#include "client/router.h"

namespace banyan::changes {

class RedisOutput final : public Output, private client::Answer {
 public:
  struct Settings {
    client::Deployment target;
    std::string name;             // of this relay, among those with the same target
    bool empties_target = false;  // before a snapshot
    bool yields = false;          // to another one with its name: then it is hopeless
  };
  RedisOutput(Env& env, OutputOwner& owner, Settings settings);
  ~RedisOutput() override { loop_.cancel(retry_); }
  RedisOutput(const RedisOutput&) = delete;
  RedisOutput& operator=(const RedisOutput&) = delete;

  void start(Found found) override;
  void begin_snapshot() override;
  void add_key(std::int64_t database, const persist::RdbKey& key, int version) override;
  void add_function(Bytes code) override;
  void end_snapshot(const StreamPosition&) override {}
  void add(const Change& change) override;
  std::size_t size() const override { return batch_.commands.size(); }
  void send(const std::optional<StreamPosition>& position, bool noted, Task done) override;

 private:
  struct Batch {
    std::string commands;
    std::uint32_t count = 0;
    std::optional<std::int64_t> database;  // that the last command has selected
  };

  void on_reply(Bytes replies) override;
  void on_failure(const client::Failure& failure) override;
  void append(Batch& batch, std::int64_t database, std::span<const Bytes> words) const;
  void append(Batch& batch, std::int64_t database, std::initializer_list<Bytes> words) const {
    append(batch, database, std::span<const Bytes>(words.begin(), words.size()));
  }
  void send_batch();
  void ask_for_position();
  void try_again(const Error& error);
  void on_sent(Bytes replies);
  void on_position(Bytes reply);
  std::int64_t home() const { return settings_.target.login.database; }

  Loop& loop_;
  OutputOwner& owner_;
  const Settings settings_;
  const std::string key_;
  client::Router router_;
  Batch batch_;                             // what is added
  Batch leaving_;                           // what is on its way
  std::optional<StreamPosition> position_;  // behind it
  client::SessionId session_ = client::SessionId::none;
  bool asks_position_ = false;
  TimerId retry_ = TimerId::none;
  Found found_;  // until the first position is known
  Task done_;
};

}  // namespace banyan::changes
