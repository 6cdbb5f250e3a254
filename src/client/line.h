// The way in which our tools ask a server something. Questions is a pipeline of commands. A *line*
// sends it and collects the replies, either on its own connection (ServerLine) or through a Router
// (RoutedLine). A thread that may block waits for a line with os/waiting.h.
//
// Invariants   A line waits for at most one pipeline.
// Threads      The loop's thread.
// Failure      The callback receives an error if the replies do not arrive, and the commands may
//              then have run. The error names the server and the cause. Its code is Errc::custom if
//              the server has refused the login. Error replies count as ordinary replies.
// Callbacks    They never run inside a call to the line, after cancel(), or after its destruction.
//              Each of them may destroy a ServerLine.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "client/link.h"
#include "client/router.h"

namespace banyan::client {

struct Questions {
  std::string bytes{};
  std::uint32_t count = 0;

  Questions& add(std::span<const Bytes> words);
  Questions& add(std::initializer_list<Bytes> words) {
    return add(std::span<const Bytes>(words.begin(), words.size()));
  }
  Questions& add_all(const Questions& more) {
    bytes += more.bytes;
    count += more.count;
    return *this;
  }
  Questions& add(const Words& words) { return add(std::vector<Bytes>(words.begin(), words.end())); }
};

using Replies = std::vector<resp::Value>;
using OnReplies = std::move_only_function<void(Result<Replies> replies)>;

// It connects when it is asked, unless it is still connected to that server.
class ServerLine final : private Link::Owner, private RawRequest {
 public:
  ServerLine(Loop& loop, Login login, Duration silence_max = 5s)
      : loop_(loop), login_(std::move(login)), silence_max_(silence_max) {}
  ~ServerLine() { loop_.cancel(timer_); }
  ServerLine(const ServerLine&) = delete;
  ServerLine& operator=(const ServerLine&) = delete;

  bool is_busy() const { return done_ != nullptr; }
  bool has_connection() const { return link_ != nullptr; }
  // Waits as long as the replies make progress. If the server is silent for `silence_max`, the
  // request fails and the connection is closed.
  void ask(const Address& server, Questions questions, OnReplies done);
  // Waits no longer than `timeout`. A connection that is open then stays so, and the late replies
  // are dropped, so that later commands reach the same process and run after these.
  void ask_within(Duration timeout, const Address& server, Questions questions, OnReplies done);
  // Closes the connection.
  void cancel();

 private:
  void on_open(Link&) override { send(); }
  void on_ended(Link&, const Error& cause) override;
  void on_replies(Bytes replies) override;
  void begin(const Address& server, Questions questions, OnReplies done);
  void send();
  void watch();
  void close(const Error& cause);
  Error about_server(Error cause) const;

  Loop& loop_;
  const Login login_;
  const Duration silence_max_;
  Address server_;
  std::unique_ptr<Link> link_;
  bool has_replied_ = false;   // on this connection
  std::size_t in_flight_ = 0;  // pipelines; only the last one can be awaited
  Questions unsent_;
  OnReplies done_;
  TimerId timer_ = TimerId::none;
};

class RoutedLine final : private Answer {
 public:
  explicit RoutedLine(Router& router) : router_(router) {}
  ~RoutedLine() { cancel(); }
  RoutedLine(const RoutedLine&) = delete;
  RoutedLine& operator=(const RoutedLine&) = delete;

  bool is_busy() const { return done_ != nullptr; }
  // `how` holds the options of the command, without its bytes. The caller must flush the Router.
  void ask(Command how, Questions questions, OnReplies done);
  void cancel();

 private:
  void on_reply(Bytes replies) override;
  void on_failure(const Failure& failure) override;

  Router& router_;
  Router::Ticket ticket_{};
  OnReplies done_;
};

}  // namespace banyan::client
