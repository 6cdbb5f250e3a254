// Relay: follows a primary, and passes on what changes there.
//
// Invariants   At most kHeldMax bytes and what one read brings wait for the output; then the
//              primary is not read.
// Threads      The main loop's.
// Failure      Log lines. What can never succeed ends the program with exit code 1.
#pragma once

#include <functional>
#include <memory>

#include "changes/change.h"
#include "changes/filter.h"
#include "changes/follower.h"
#include "changes/output.h"
#include "client/router.h"

namespace banyan::relay {

class Relay final : private changes::ChangeSink,
                    private changes::OutputOwner,
                    private client::Answer {
 public:
  using MakeOutput = std::function<std::unique_ptr<changes::Output>(Env&, changes::OutputOwner&)>;
  using Log = std::function<void(const std::string&)>;
  Relay(Env& env, const client::Deployment& source, changes::Filter filter,
        const MakeOutput& make_output, Log log);

  void start();
  // Ends the program once all that was received has arrived.
  void stop();

 private:
  void on_snapshot_begin() override;
  void on_key(std::int64_t database, const persist::RdbKey& key, int version) override;
  void on_function(Bytes code) override;
  void on_snapshot_end(const changes::StreamPosition& at) override;
  void on_change(const changes::Change& change) override;
  void on_log_line(const LogLine& line) override;
  void on_trouble(const Error& error) override;
  void on_hopeless(const Error& error) override;
  std::optional<Address> primary() const override { return follower_->primary(); }
  void start_over() override { starts_over_ = true; }
  void on_reply(Bytes) override;
  void on_failure(const client::Failure& failure) override;

  void make_follower(std::optional<changes::StreamPosition> from);
  void look_for_primary();
  void tick();
  void send();

  Env& env_;
  Loop& loop_;
  const Log log_;
  const changes::Filter filter_;
  const std::unique_ptr<changes::Output> output_;
  client::Router router_;  // knows which server is the primary
  const changes::Follower::Settings settings_;
  std::unique_ptr<changes::Follower> follower_;
  bool is_sending_ = false, is_stopping_ = false, starts_over_ = false;
  std::optional<changes::StreamPosition> noted_;
  Instant noted_at_{};
};

}  // namespace banyan::relay
