// Caller: sends commands to nodes of a deployment, and gives their replies.
//
// How it works  A connection stays open for a moment, for the next call to its node.
// Invariants    Commands that change the state of a connection (WATCH, MULTI) may be sent only in a
//               session, and SELECT never. A reply of more than `reply_bytes_max` becomes an error.
// Threads       The loop's.
// Failure       No reply within kPatience, or none at all: the error says so; the command may have
//               run. Errors of the server are replies.
// Callbacks     Run once, never inside a call of this class, unless there is nothing to ask.
#pragma once

#include <functional>
#include <list>
#include <memory>

#include "client/link.h"
#include "client/router.h"

namespace banyan::dashboard {

struct Order {
  std::string address;
  client::Words words;
};

// One database of one node.
struct Destination {
  std::string address;
  std::int64_t database = 0;
  std::uint64_t session = 0;  // 0: any connection will do
};

class Caller {
 public:
  static constexpr Duration kPatience = 5s, kIdleTime = 2s;
  static constexpr std::size_t kReplyBytesMax = std::size_t{8} << 20U;
  using OnReplies = std::move_only_function<void(Result<std::vector<resp::Value>> replies)>;
  using IsSentinel = std::function<bool(const std::string& address)>;

  Caller(Loop& loop, const client::Deployment& deployment, IsSentinel is_sentinel,
         std::size_t reply_bytes_max = kReplyBytesMax);
  ~Caller();

  // All at once, to one node.
  void call(const std::string& address, const std::vector<client::Words>& commands,
            OnReplies on_replies);
  // The same, in a chosen database or session.
  void call_at(const Destination& to, const std::vector<client::Words>& commands,
               OnReplies on_replies);
  // Opens a connection that only calls to the returned destination use, one at a time. It closes
  // after kIdleTime without a call. It is never reopened, so a WATCH cannot be lost unnoticed.
  Destination open_session(Destination to, std::size_t reply_bytes_max = kReplyBytesMax);
  // Returns the database that the deployment's URL names, which call() uses.
  std::int64_t database() const { return login_.database; }
  // The same as call(), to a Sentinel that may not be known as one.
  void call_sentinel(const std::string& address, const std::vector<client::Words>& commands,
                     OnReplies on_replies);
  // Set: answers commands that begin with MAP, in the place of the node.
  std::function<resp::Value(const std::string& address, const client::Words& words)> map_answerer =
      nullptr;

  // One after the other; what fails has an error as its reply.
  void call_each(std::vector<Order> orders, bool stops_at_error,
                 std::move_only_function<void(std::vector<resp::Value>)> on_replies);

 private:
  class Line;

  void open(const std::string& address, const client::Login& login,
            const std::vector<client::Words>& commands, OnReplies on_replies);
  void fail_soon(std::string why, OnReplies on_replies);

  Loop& loop_;
  client::Login login_, sentinel_login_;
  const IsSentinel is_sentinel_;
  std::list<std::unique_ptr<Line>> lines_;
  std::uint64_t last_session_ = 0;
};

}  // namespace banyan::dashboard
