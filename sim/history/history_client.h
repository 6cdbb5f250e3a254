// HistoryClient: a client that records everything that it sends and receives.
//
// Invariants   Each connection is a client of its own in the history, speaks RESP3 and begins by
//              learning its id.
// Threads      The loop's, which is that of all that record in one History.
#pragma once

#include <deque>
#include <functional>

#include "resp/reply_parser.h"
#include "sim/history/history.h"
#include "sim/history/wire.h"

namespace banyan::sim {

class HistoryClient final : public Wire {
 public:
  using Wire::Wire;

  // Connects anew, for this history; a history that is none records nothing.
  void start(History& history, const Address& to);
  void ask(unsigned database, std::vector<Words> commands, bool is_transaction = false);
  // With CLIENT REPLY SKIP before it: nothing is answered.
  void ask_silently(Words command);
  // Ends the connection without waiting for anything.
  void leave();

  std::function<void()> on_free;  // called when all that it asked is answered

  bool is_free() const { return is_open() && expected_.empty(); }
  bool is_waiting() const { return is_open() && !expected_.empty(); }
  const std::string& id() const { return id_; }  // on the node; empty until it is known

 private:
  // A reply to come. The replies before that of EXEC, and the reply to SELECT, are ignored.
  static constexpr std::size_t kNobody = SIZE_MAX;

  void on_bytes(Bytes bytes) override;
  void on_end() override;
  void on_reply(resp::Value reply);
  void select(unsigned database);

  History* history_ = nullptr;
  unsigned client_ = 0;
  unsigned database_ = 0;
  resp::ReplyParser parser_;
  std::deque<std::size_t> expected_;  // operations, or kNobody
  std::string id_;
};

}  // namespace banyan::sim
