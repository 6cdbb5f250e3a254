// Requests to a server, outside the stream of its changes. Questions is a pipeline of requests. A
// *line* sends it and collects the replies, either on its own connection (ServerLine) or through a
// Router (RoutedLine).
//
// Invariants   A line has at most one pipeline in flight.
// Threads      The loop's thread.
// Failure      The callback receives an error if no reply arrives. Error replies from the server
//              count as ordinary replies.
// Callbacks    They never run inside a call to the line, after cancel(), or after its destruction.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "client/link.h"
#include "client/router.h"
#include "protocols/replication/types.h"

namespace banyan::changes {

struct Questions {
  std::string bytes{};
  std::uint32_t count = 0;

  Questions& add(std::span<const Bytes> words);
  Questions& add(std::initializer_list<Bytes> words) {
    return add(std::span<const Bytes>(words.begin(), words.size()));
  }
};

using Replies = std::vector<resp::Value>;
using OnReplies = std::move_only_function<void(Result<Replies> replies)>;

// The replication offset in a reply to ROLE.
std::optional<std::int64_t> offset_in(const resp::Value& role);
// The replication id and the offset in a reply to INFO.
replication::Position position_in(Bytes info);
// Returns true if the server will never run this command for this user, so a retry is useless.
bool is_forbidden(const resp::Value& reply);

class ServerLine final : private client::Link::Owner, private client::RawRequest {
 public:
  // A request fails if the server sends nothing for `timeout`.
  ServerLine(Loop& loop, client::Login login, Duration timeout)
      : loop_(loop), login_(std::move(login)), timeout_(timeout) {}
  ~ServerLine() { loop_.cancel(timer_); }
  ServerLine(const ServerLine&) = delete;
  ServerLine& operator=(const ServerLine&) = delete;

  bool is_busy() const { return done_ != nullptr; }
  void ask(const Address& server, Questions questions, OnReplies done);
  void cancel();

 private:
  void on_open(client::Link&) override { send(); }
  void on_ended(client::Link&, const Error& cause) override { give_up(cause); }
  void on_replies(Bytes replies) override;
  void send();
  void watch();
  void give_up(const Error& cause);

  Loop& loop_;
  const client::Login login_;
  const Duration timeout_;
  Address server_;
  std::unique_ptr<client::Link> link_;
  Questions unsent_;
  OnReplies done_;
  TimerId timer_ = TimerId::none;
};

class RoutedLine final : private client::Answer {
 public:
  explicit RoutedLine(client::Router& router) : router_(router) {}
  ~RoutedLine() { cancel(); }
  RoutedLine(const RoutedLine&) = delete;
  RoutedLine& operator=(const RoutedLine&) = delete;

  bool is_busy() const { return done_ != nullptr; }
  // `how` holds the options of the command, without its bytes. The caller must flush the Router.
  void ask(client::Command how, Questions questions, OnReplies done);
  void cancel();

 private:
  void on_reply(Bytes replies) override;
  void on_failure(const client::Failure& failure) override;

  client::Router& router_;
  client::Router::Ticket ticket_{};
  OnReplies done_;
};

}  // namespace banyan::changes
