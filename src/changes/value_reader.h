// ValueReader: asks the primary what keys hold.
//
// Invariants   It asks the server whose changes come, so a value is never older than the change
//              because of which it is wanted.
// Threads      The loop's.
// Failure      Log lines, and another attempt within a second.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "changes/changed_keys.h"
#include "changes/output.h"
#include "client/link.h"

namespace banyan::changes {

class ValueReader final : private client::Link::Owner, private client::RawRequest {
 public:
  struct Held {
    std::string dump{};  // as DUMP has it; empty: there is no such key
    std::optional<std::int64_t> expires_at{};
  };
  using Done = std::move_only_function<void(const std::vector<Held>&)>;

  ValueReader(Loop& loop, OutputOwner& owner, client::Login login)
      : loop_(loop), owner_(owner), login_(std::move(login)) {}
  ~ValueReader() { loop_.cancel(timer_); }

  // One after the other. `done` gets one for each key, in their order.
  void read(std::vector<KeyIn<std::string>> keys, Done done);

 private:
  void on_open(client::Link&) override { send(); }
  void on_ended(client::Link&, const Error& cause) override { give_up(cause); }
  void on_replies(Bytes replies) override;
  void connect();
  void send();
  void look();
  void give_up(const Error& cause);

  Loop& loop_;
  OutputOwner& owner_;
  const client::Login login_;
  std::vector<KeyIn<std::string>> keys_;  // that are asked for
  Done done_;
  std::optional<Address> primary_;  // that is asked
  std::unique_ptr<client::Link> link_;
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::changes
