// TransactionState: one client's open MULTI and its watched keys.
//
// Vocabulary   A *watch* is the server connection on which the client's keys are watched; the
//              Router calls it a session. A watch is *unconfirmed* until the server has answered
//              the last WATCH. It is *lost* if the client had to move to other server connections
//              or the keys are moving to another server, and the next EXEC then fails.
// Invariants   All watched keys are in one place. An unconfirmed watch is closed only by the WATCH
//              command that is under way, because that command may replace the connection.
// Threads      Only the worker's thread uses it.
#pragma once

#include <memory>

#include "client/router.h"
#include "programs/proxy/core/transaction.h"

namespace banyan::proxy {

class TransactionState {
 public:
  // Returns true if there is no MULTI, no watch, and no lost watch.
  bool is_idle() const { return !is_in_multi() && !is_watching() && !has_lost_watch_; }

  // ---- MULTI.
  bool is_in_multi() const { return queued_ != nullptr; }
  // Even with `may_split`, a transaction that follows WATCH has to stay in one place.
  void begin_multi(bool may_split);
  // Requires an open MULTI.
  Transaction& queued();
  // Returns the queued commands, or null if no MULTI was open.
  std::unique_ptr<Transaction> end_multi() { return std::move(queued_); }

  // ---- WATCH. `router` is that of the client's current backend.
  bool is_watching() const { return watch_ != client::SessionId::none; }
  bool is_watch_unconfirmed() const { return is_watch_unconfirmed_; }
  bool has_lost_watch() const { return has_lost_watch_; }
  // Requires a watch.
  client::Place watch_place() const;
  // Returns the connection for a WATCH of keys in `place`, which is opened for the first WATCH.
  client::SessionId begin_watch(client::Router& router, client::Place place);
  // Replaces the connection of an unconfirmed watch after the server has redirected the WATCH.
  client::SessionId reopen_watch(client::Router& router);
  void confirm_watch();
  // Hands the connection to EXEC, which must close it. Returns `none` if no key is watched.
  client::SessionId take_watch();
  // Ends the watch with UNWATCH, so that its connection can serve another one.
  void forget_watch(client::Router& router);
  // These two close the connection.
  void close_watch(client::Router& router);
  void lose_watch(client::Router& router);

 private:
  std::unique_ptr<Transaction> queued_;
  client::SessionId watch_ = client::SessionId::none;
  client::Place watch_place_ = client::kAnywhere;
  bool is_watch_unconfirmed_ = false;
  bool has_lost_watch_ = false;
};

}  // namespace banyan::proxy
