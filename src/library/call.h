// Call: a command for which a thread waits, and its outcome.
//
// Threads   The caller creates and reads it. The thread that leads (see engine.h) completes it.
#pragma once

#include <optional>

#include "library/engine.h"
#include "library/storage.h"

namespace banyan::library {

class Call : public Waiter, public client::Answer {
 public:
  explicit Call(Engine& engine) : engine_(engine), storage_(std::make_shared<Storage>()) {}
  virtual ~Call() = default;

  void on_reply(Bytes replies) override {
    storage_->bytes = replies;
    engine_.finish(*this);
  }
  void on_failure(const client::Failure& failure) override {
    failure_ = failure;
    engine_.finish(*this);
  }

  // Requires that the call is done.
  v1::detail::Outcome outcome() const;
  Engine& engine() { return engine_; }
  const std::optional<client::Failure>& failure() const { return failure_; }
  const std::shared_ptr<Storage>& storage() const { return storage_; }

 protected:
  Engine& engine_;

 private:
  std::shared_ptr<Storage> storage_;
  std::optional<client::Failure> failure_;
};

// What a child process gets from a future or a transaction that its parent began.
v1::detail::Outcome inherited_outcome();

// Runs a command and waits for it. If `place` is given, the command goes there regardless of its
// keys.
v1::detail::Outcome run_and_wait(Engine& engine, std::span<const Bytes> words,
                                 const client::CallOptions& options,
                                 std::optional<client::Place> place = {});

}  // namespace banyan::library
