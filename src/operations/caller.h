// Caller: sends commands to the nodes of a deployment and returns their replies.
//
// How it works  Each call uses a ServerLine. The line stays open for `idle_time`, so that the next
//               call to its node can reuse it.
// Invariants    Commands that change the state of a connection (WATCH, MULTI) may be sent only in a
//               session, and SELECT never.
// Threads       The event loop's thread.
// Failure       As with a ServerLine. The connection of a call that has failed is closed.
// Callbacks     Each runs once, and never inside a call of this class, unless there is no command
//               to send. It may destroy the Caller, except in call_each().
#pragma once

#include <functional>
#include <list>
#include <memory>

#include "client/line.h"

namespace banyan::operations {

struct Order {
  std::string address;
  client::Words words;
};

// One database of one node.
struct Destination {
  std::string address;
  std::int64_t database = 0;
  std::uint64_t session = 0;  // 0: any connection may be used

  bool operator==(const Destination&) const = default;
};

struct CallerOptions {
  Duration reply_timeout = 5s;  // for a whole call, including the login
  Duration idle_time = 2s;
  std::size_t reply_bytes_max = std::size_t{8} << 20U;  // a longer reply becomes an error reply
};

class Caller {
 public:
  using OnReplies = client::OnReplies;
  using IsSentinel = std::function<bool(const std::string& address)>;

  Caller(Loop& loop, const client::Deployment& deployment, IsSentinel is_sentinel,
         const CallerOptions& options = {});
  ~Caller();

  // Sends the commands to one node, in one pipeline.
  void call(const std::string& address, const std::vector<client::Words>& commands,
            OnReplies on_replies);
  // Like call(), but in a chosen database or session.
  void call_at(const Destination& to, const std::vector<client::Words>& commands,
               OnReplies on_replies);
  // Opens a connection that only calls to the returned destination use, one at a time. It closes
  // after `idle_time` without a call. It is never reopened, so a WATCH cannot be lost unnoticed.
  Destination open_session(Destination to,
                           std::size_t reply_bytes_max = CallerOptions().reply_bytes_max);
  // Closes the connections that are not in use, so that the next call to each node opens a new one.
  void close_idle();
  // Returns the database that the deployment's URL names, which call() uses.
  std::int64_t database() const { return login_.database; }
  // Like call(), but logs in as to a Sentinel, even if the node is not yet known to be one.
  void call_sentinel(const std::string& address, const std::vector<client::Words>& commands,
                     OnReplies on_replies);
  // If this is set, it handles the commands that begin with MAP, and they are not sent to the node.
  std::function<resp::Value(const std::string& address, const client::Words& words)> map_answerer =
      nullptr;

  // Sends the orders one after the other. An order that fails gets an error as its reply.
  void call_each(std::vector<Order> orders, bool stops_at_error,
                 std::move_only_function<void(std::vector<resp::Value>)> on_replies);

 private:
  struct Line;

  Line& add_line(const Destination& to, client::Login login);
  void close_when_idle(Line& line);
  void close(const Line& line);
  void ask(Line& line, const std::vector<client::Words>& commands, OnReplies on_replies);
  void fail_soon(std::string why, OnReplies on_replies);

  Loop& loop_;
  const CallerOptions options_;
  client::Login login_, sentinel_login_;
  const IsSentinel is_sentinel_;
  std::list<std::unique_ptr<Line>> lines_;
  std::uint64_t last_session_ = 0;
};

}  // namespace banyan::operations
