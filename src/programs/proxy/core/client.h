// Client: the parts that make up one client of the proxy, and the few changes that concern several
// parts at once: moving to other server connections, and ending.
//
// How it works  Each part owns its state and knows only the parts that its constructor receives; no
//               part knows this class. Commands (own_commands.h) combine the parts, and the Session
//               (session.h) feeds them with requests.
//
//                   Connection         the stream, unwritten output, name and id
//                   RequestInput       input that has not been run yet
//                   Login              user, protocol, database, and the backend for them
//                   ReplyQueue         the replies that are owed, in the order of the requests
//                   TransactionState   MULTI and WATCH
//                   Tracking           client-side caching
//                   Subscriptions      channels; allocated by the first subscription
//
// Invariants    A client whose connection has ended has no subscriptions and no pending replies. A
//               watch never outlives the client's use of the backend on which it was opened.
// Threads       Only the worker's thread uses it.
#pragma once

#include <memory>
#include <set>

#include "commands/fieldsets.h"
#include "programs/proxy/core/connection.h"
#include "programs/proxy/core/login.h"
#include "programs/proxy/core/open_receipts.h"
#include "programs/proxy/core/reply_queue.h"
#include "programs/proxy/core/request_input.h"
#include "programs/proxy/core/subscriptions.h"
#include "programs/proxy/core/tracking.h"
#include "programs/proxy/core/transaction_state.h"

namespace banyan::proxy {

// What a client has said with CLIENT MAINT_NOTIFICATIONS. A successor process gets the number.
enum class NoticeWish : std::uint8_t { no_notice, without_address, with_address, either };

class Client {
 public:
  Client(WorkerContext& worker, Backends& pool, Session& session, std::unique_ptr<Stream> stream,
         std::uint64_t id);
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  std::uint64_t id() const { return connection_.facts().id; }
  WorkerContext& worker() { return connection_.worker(); }
  Connection& connection() { return connection_; }
  RequestInput& input() { return input_; }
  Login& login() { return login_; }
  ReplyQueue& replies() { return replies_; }
  TransactionState& transaction() { return transaction_; }
  Tracking& tracking() { return tracking_; }
  // Allocates the part if necessary. The next four functions never do.
  Subscriptions& subscriptions();
  const std::set<Channels::Channel>& channels() const;
  bool is_subscriber() const {
    return subscriptions_ != nullptr && !subscriptions_->channels().empty();
  }
  // In RESP2, a subscriber may send only a few commands.
  bool is_in_subscriber_mode() const { return is_subscriber() && login_.protocol() == 2; }
  void unsubscribe_all();

  // Moves the client to the backend for `access`. The client loses its watch if the access differs.
  // If the user differs, its channels are subscribed to again.
  void enter(const Access& access);

  // ---- When the pool gets other servers (Backends::change).
  // This is called before the change. It unsubscribes, and returns the channels.
  std::set<Channels::Channel> leave_servers();
  // This is called after the change.
  void join_servers(const std::set<Channels::Channel>& channels);
  // Leaves a replaced backend, unless requests, a transaction or a watch still need it.
  void follow_pool();

  // ---- Ending.
  // Closes the connection after the replies that are owed, and tells a cache that it is void.
  void dismiss();
  // Closes the connection, unless it has already ended. The worker destroys the client at the end
  // of the turn.
  void close();
  // Returns the open stream, for another process. Requires may_leave() of session_handover.h.
  std::unique_ptr<Stream> leave();

  // Returns how many bytes closing this client would free.
  std::size_t held_bytes();

  // A command that waits for keys (blocking_commands.h).
  class Wait {
   public:
    virtual ~Wait() = default;
    virtual void recall() = 0;
    // Returns whether its keys belong to another server of the ring by now.
    virtual bool is_misplaced() const = 0;
    std::size_t held_bytes = 0;
  };
  std::unique_ptr<Wait> wait;  // null unless the client is blocked
  OpenReceipts open_receipts;
  // Whether the client has asked for the notice MOVING, and whether it has got one (drain.h).
  struct Notice {
    NoticeWish wish = NoticeWish::no_notice;
    bool is_sent = false;
    std::string handshake = {};  // the client's state when it asked (client_state.h)
  } notice;
  commands::Fieldsets fieldsets;  // import_commands.h

 private:
  Connection connection_;
  RequestInput input_;
  Login login_;
  ReplyQueue replies_;
  TransactionState transaction_;
  Tracking tracking_;
  // Once allocated it is kept, because Channels points to it while a confirmation is outstanding.
  std::unique_ptr<Subscriptions> subscriptions_;
};

}  // namespace banyan::proxy
