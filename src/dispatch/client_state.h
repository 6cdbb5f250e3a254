// ClientState: what the engine keeps of a client beyond its session, from the first command on that
// needs it: the transaction being gathered, watched keys, what it waits for, its subscriptions.
//
// Threads   Its worker's, but where a part says otherwise; others look under the exclusive gate.
#pragma once

#include <memory>
#include <optional>

#include "commands/session.h"
#include "dispatch/subscribers.h"
#include "dispatch/tracking.h"
#include "dispatch/waiter.h"
#include "dispatch/watch_list.h"
#include "dispatch/write_guard.h"

namespace banyan::dispatch {

struct QueuedCommand {
  commands::Found found;
  OwnedWords words;
};

// Between MULTI and EXEC.
struct Transaction {
  bool open = false;
  bool broken = false;     // a command was refused: EXEC will be, too
  bool may_write = false;  // one of its commands, or of the scripts that they run
  std::vector<QueuedCommand> commands;
  std::size_t memory_bytes = 0;
  // Flags that some command has, and that all have.
  commands::Flag any = commands::Flag::none;
  commands::Flag all = ~commands::Flag::none;
};

// The reply of an EXEC with commands that are answered later, elsewhere.
struct PartedReply {
  bool silent = false;                            // CLIENT REPLY OFF: the client wants none of it
  std::vector<std::string> pieces;                // before, between and behind the parts
  std::vector<std::optional<std::string>> parts;  // one less
  std::size_t missing = 0;
  std::string messages = {};  // that came meanwhile and belong behind it
};

// A command of a client with a guard, until its reply is complete (guarded_commands.h).
struct GuardedCommand {
  bool may_write = false;
  std::int64_t wrote_before = 0;  // the session's last_write_offset
};

struct ClientState final : commands::SessionState {
  Transaction transaction;
  WatchList watches;
  std::shared_ptr<Waiter> waiter;
  PartedReply parted;
  Subscriptions subscriptions;
  Tracking tracking;
  std::shared_ptr<WriteGuard> guard;  // null: none (CLIENT DURABILITY ASYNC)
  std::optional<GuardedCommand> guarded;
  std::optional<ReceiptTicket> receipt;  // CLIENT RECEIPT, for the next command
  bool follows_redirects = false;        // CLIENT CAPA REDIRECT: a replica names its primary
  bool is_paced = false;                 // it brings the data of a move (Policy::import_credit)

  std::size_t memory_bytes() const {
    return sizeof(ClientState) + transaction.memory_bytes + watches.memory_bytes +
           subscriptions.memory_bytes;
  }
};

// Null while the session has none.
inline ClientState* find_state(const commands::Session& session) {
  return static_cast<ClientState*>(session.state.get());
}
inline ClientState& state_of(commands::Session& session) {
  if (session.state == nullptr) session.state = std::make_unique<ClientState>();
  return static_cast<ClientState&>(*session.state);
}

}  // namespace banyan::dispatch
