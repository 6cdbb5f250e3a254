// Questions to a server, beside the stream of its changes: on a connection of their own
// (ServerLine), or through a Router (RoutedLine).
//
// Invariants   A line has one set of questions under way at a time.
// Threads      The loop's.
// Failure      The callback gets an error if there is no reply. Errors of the server are replies.
// Callbacks    Never run inside a call, nor after cancel() or the end of the line.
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
// The server will never run this command for this user, however often it is asked.
bool is_forbidden(const resp::Value& reply);

class ServerLine final : private client::Link::Owner, private client::RawRequest {
 public:
  // `patience`: how long the server may be silent.
  ServerLine(Loop& loop, client::Login login, Duration patience)
      : loop_(loop), login_(std::move(login)), patience_(patience) {}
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
  const Duration patience_;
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
  // `how` is the command without its bytes. The caller flushes the Router.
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
