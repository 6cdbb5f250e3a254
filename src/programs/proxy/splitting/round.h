// Round: commands that are sent at the same time, and whose outcomes are needed together.
//
// Invariants   The callback runs once, after the last command has ended, and never inside start().
//              It may start the next round, or destroy this object. Destroying a Round cancels the
//              commands that are in progress.
// Threads      Only the worker's thread uses it.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "client/router.h"

namespace banyan::proxy {

struct Outcome {
  std::string replies = {};  // empty after a failure
  std::optional<client::Failure> failure = {};

  // Returns the first error that is not inside another reply, or an empty text.
  Bytes error() const;
  bool is_bad() const { return failure || !error().empty(); }
  // Passes the failure or the error on. Requires is_bad().
  void report_to(client::Answer& answer) const;
  // Returns the text of the failure or the error. Requires is_bad().
  std::string describe() const;
};
using Outcomes = std::vector<Outcome>;

inline bool is_null_reply(Bytes reply) {
  return reply == "_\r\n" || reply == "$-1\r\n" || reply == "*-1\r\n";
}
// Removes the first line of a reply, such as the header of an array.
inline Bytes after_header(Bytes reply) { return reply.substr(reply.find('\n') + 1); }

class Round {
 public:
  using OnEnd = std::move_only_function<void(const Outcomes&)>;

  explicit Round(client::Router& router) : router_(router) {}
  ~Round();
  Round(const Round&) = delete;
  Round& operator=(const Round&) = delete;

  // Requires at least one command, and that no round is in progress. The outcomes have the order of
  // the commands. Returns the ticket of the first command. For a pause, see Router::start().
  client::Router::Ticket start(std::vector<client::Command> commands, OnEnd on_end,
                               Duration pause = {});

 private:
  struct Part final : client::Answer {
    explicit Part(Round& of) : round(of) {}
    void on_reply(Bytes replies) override;
    void on_failure(const client::Failure& failure) override;

    Round& round;
    client::Router::Ticket ticket = {};
    Outcome outcome = {};
  };
  void on_part();

  client::Router& router_;
  std::deque<Part> parts_;
  std::size_t unfinished_ = 0;
  OnEnd on_end_;
};

}  // namespace banyan::proxy
