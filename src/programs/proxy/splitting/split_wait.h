// SplitWait: what blocking commands on keys in several places have in common. Such a command
// alternates between looking at its keys and waiting in KeyWaits (key_waits.h).
//
// Invariants   It is the client's Wait, and the client counts as blocked from the first command
//              until the end. Each of the functions that answer the client destroys the object.
// Threads      Only the worker's thread uses it.
// Failure      When its time is over, the reply is null.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "programs/proxy/core/blocked_request.h"
#include "programs/proxy/core/forwarding.h"
#include "programs/proxy/splitting/round.h"

namespace banyan::proxy {

class SplitWait : public Client::Wait, private KeyWaits::Waiter {
 public:
  // Each key that is awaited needs a server connection.
  static constexpr std::size_t kKeysMax = 128;

  // Returns false if the command cannot start. The client then has its reply, or is being closed
  // because its input has ended. Requires that the client has no pending replies.
  static bool admit(Client& client, const Request& request, std::size_t key_count);
  // Makes it the client's Wait, and starts it.
  static void begin(std::unique_ptr<SplitWait> wait, const Request& request);

  ~SplitWait() override { stop_waiting(); }
  SplitWait(const SplitWait&) = delete;
  SplitWait& operator=(const SplitWait&) = delete;

  void recall() override;
  // The place of a key is found anew for each command.
  bool is_misplaced() const override { return false; }

 protected:
  SplitWait(Client& client, const Request& request);

  // Looks at the keys, and must send a command. `ready` is the index of the condition that has
  // ended the wait, if one has.
  virtual void look(std::optional<std::size_t> ready) = 0;
  // Returns whether a command is in progress whose reply must not be dropped.
  virtual bool is_taking() const { return false; }

  Client& owner() const { return client_; }
  client::Router& router() const { return client_.login().router(); }
  KeyWaits& waits() const { return client_.login().backend().key_waits; }
  BlockedRequest& blocked() { return request_; }
  bool is_recalled() const { return is_recalled_; }
  // Returns a command for the primary, because only that is asked when a key is ready.
  client::Command make(Words words, Duration timeout) const;
  void note_sent(client::Router::Ticket ticket);

  // Waits until a condition holds. If `is_brief`, it looks again after a second in any case.
  void wait(const std::vector<KeyWaits::Condition>& conditions, bool is_brief);
  void reply(Bytes encoded);
  void report(const Outcome& bad);
  void put_back();

 private:
  void on_ready(std::size_t number) override;
  void stop_waiting();

  Client& client_;
  PendingReply& pending_;
  Loop& loop_;
  BlockedRequest request_;
  const client::Caching caching_;
  std::vector<KeyWaits::Entry> entries_;
  TimerId timer_ = TimerId::none;
  bool is_recalled_ = false;
};

}  // namespace banyan::proxy
