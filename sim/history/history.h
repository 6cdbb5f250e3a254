// History: what clients asked of one node, the answers, and the log that the node wrote. The check
// is whether one serial order, consistent with real time, explains all of it.
//
// Vocabulary   A *moment* counts what was recorded: of two moments the smaller one was earlier,
//              wherever it was seen. So all clients and the follower are recorded by one thread. An
//              *operation* is a command, or a whole transaction, of one client. A *client* is one
//              connection; a new connection is a new client.
// Invariants   The record begins with an empty node. Clients speak RESP3, and read replies and
//              messages in the order in which they came. Two equal changes that are requested at
//              the same time, such as two FLUSHALL, could not be told apart, so one client sends
//              them.
// Threads      None; a value.
//
//   const unsigned client = history.add_client();
//   const std::size_t asked = history.ask(client, {{"set", "k", "v"}});   // before it is sent
//   history.answer(asked, reply);                                         // when it was read
//   history.log(offset, 0, {{"SET", "k", "v"}});                          // when a follower has it
//   if (const auto fault = find_fault(history)) ...
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "resp/value.h"

namespace banyan::sim {

using Words = std::vector<std::string>;
using Moment = std::uint64_t;
inline constexpr Moment kNever = UINT64_MAX;

struct Operation {
  unsigned client = 0;
  unsigned database = 0;
  std::vector<Words> commands;  // names in lower case; of a transaction, those before EXEC
  bool is_transaction = false;
  Moment asked = 0, answered = kNever;
  resp::Value reply{};  // of EXEC, of a transaction
};

// A message that a client was sent.
struct Heard {
  unsigned client = 0;
  std::string channel, text;  // no two publications have the same text
  Moment at = 0;
};

// What the log has as one: a command, or a block from MULTI to EXEC without these two.
struct Logged {
  std::int64_t offset = 0;  // behind it
  unsigned database = 0;
  std::vector<Words> commands;
  Moment seen = 0;
};

class History {
 public:
  unsigned add_client();
  std::size_t ask(Operation operation);  // returns its number
  void answer(std::size_t operation, resp::Value reply);
  void hear(unsigned client, std::string channel, std::string text);
  void log(std::int64_t offset, unsigned database, std::vector<Words> commands);
  // The connection has ended: because the node closed it and all that came was read, or because
  // the client left without waiting.
  void end(unsigned client);

  Moment now() const { return now_; }
  const std::vector<Operation>& operations() const { return operations_; }
  const std::vector<Heard>& heard() const { return heard_; }
  const std::vector<Logged>& logged() const { return logged_; }
  const std::vector<Moment>& ends() const { return ends_; }  // by client; kNever when it is there

 private:
  Moment now_ = 0;
  std::vector<Operation> operations_;  // in the order asked
  std::vector<Heard> heard_;
  std::vector<Logged> logged_;
  std::vector<Moment> ends_;
};

// Describes what no serial order explains; nullopt when there is an order. Call it when no
// operation is in progress: operations that are still unanswered are taken to wait for ever.
std::optional<std::string> find_fault(const History& history);

// All of it, a line for each moment.
std::string to_text(const History& history);

}  // namespace banyan::sim
