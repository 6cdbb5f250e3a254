// SplitCall: a request that the proxy runs in several rounds, and that does not block.
//
// Invariants   The client's later requests wait until it has ended. It always has a round in
//              progress, so its Router stays alive even if the client leaves. Each of the functions
//              that answer the client destroys the object.
// Threads      Only the worker's thread uses it.
// Failure      The rounds share the timeout of the request. Each gets up to a second in any case,
//              so that a slow beginning does not leave a change half done.
#pragma once

#include <initializer_list>

#include "programs/proxy/core/forwarding.h"
#include "programs/proxy/splitting/round.h"

namespace banyan::proxy {

// Returns the CROSSSLOT error for a request that cannot be split, with this reason.
std::string refuse_to_split(Bytes reason);

// Returns whether a rehearsal has succeeded, except that the user may not run DISCARD.
bool is_only_discard_refused(const Outcome& rehearsal);

class SplitCall {
 public:
  virtual ~SplitCall() = default;
  SplitCall(const SplitCall&) = delete;
  SplitCall& operator=(const SplitCall&) = delete;

 protected:
  SplitCall(Client& client, const Request& request, std::size_t request_bytes);

  client::Router& router() const { return router_; }
  int protocol() const { return protocol_; }
  bool is_awaited() const { return pending_.is_awaited(); }
  bool is_overdue() const { return router_.now() >= deadline_; }
  // Returns the timeout that the next round gets.
  Duration time_left() const;
  // Returns a command that is routed like a request of the client.
  client::Command make(Words words) const;
  client::Command make(std::initializer_list<Bytes> words) const { return make(Words(words)); }
  // Returns a transaction of `count` encoded commands, which may write.
  client::Command make_transaction(client::Place place, Bytes commands, std::uint32_t count) const;
  // Returns a *rehearsal*: the server queues the commands, and thereby checks the user's rights and
  // its own state, but does not run them. Its outcome is bad if the server would refuse them. For a
  // user who may not run MULTI, the commands do run, as they would in any pipelined transaction.
  client::Command make_rehearsal(client::Place place, Bytes commands, std::uint32_t count) const;

  void run(std::vector<client::Command> commands, Round::OnEnd on_end, Duration pause = {});
  void run(client::Command command, std::move_only_function<void(const Outcome&)> on_end);

  void reply(Bytes encoded);
  void report(const Outcome& bad);
  // Answers that the request has run in part.
  void report_partial(std::string text);

 private:
  client::Router& router_;
  PendingReply& pending_;
  const client::CallOptions options_;
  const Instant deadline_;
  const int protocol_;
  const bool shares_connections_;
  Round round_;
};

}  // namespace banyan::proxy
