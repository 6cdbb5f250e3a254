// WaitingClients: clients that wait for keys: how their wait begins, how they are served, and how
// the wait ends otherwise.
//
// A command that changes a key notes the key (note()) if clients wait for it. After the command,
// under the same locks, the same worker serves these clients in the order in which they came: no
// other client sees what they take. A writer of a key therefore locks in advance what the waiting
// clients need (serving_locks.h).
//
// Threads   One per worker, inside the gate.
#pragma once

#include <unordered_set>

#include "commands/keys.h"
#include "dispatch/message_delivery.h"
#include "dispatch/runner.h"

namespace banyan::dispatch {

// How a client's waiting for keys ends without one.
enum class WaitEnd : std::uint8_t {
  timeout,
  error,    // CLIENT UNBLOCK ... ERROR
  demoted,  // this node has become a replica; the client is disconnected
};

class WaitingClients {
 public:
  WaitingClients(Shared& shared, Host& host, Runner& runner, MessageDelivery& message_delivery,
                 unsigned worker)
      : shared_(shared),
        host_(host),
        runner_(runner),
        message_delivery_(message_delivery),
        worker_(worker) {}

  // The command just run asks for it. `locks` are those of its keys, and are held.
  void begin(commands::Session& session, const commands::Found& found, std::span<const Bytes> words,
             const store::LockSet& locks);
  // Clients wait for this key, and it has changed.
  void note(KeyName name);
  // All databases' content is replaced.
  void note_replaced(unsigned database, const store::TableSet* by);
  // Serves the clients that wait for noted keys. The caller still has the hold under which it
  // changed these keys.
  void serve();
  // Ends the waiting of a client of any worker: its own, or alone on the node. False when it does
  // not wait, or its reply is on the way already.
  bool end(const commands::Session& session, WaitEnd how);
  // In a cluster, alone on the node: clients that wait for keys of slots that have moved get a
  // redirection.
  void redirect(const commands::Session& session);

 private:
  void serve_key(const KeyName& name);
  bool suits(const Waiter& waiter, const store::Key& key);
  Result<> admit(Waiter& waiter);
  bool try_again(Waiter& waiter, resp::Output& reply);
  void set_timer(const std::shared_ptr<Waiter>& waiter);
  void retry(const std::shared_ptr<Waiter>& waiter);
  std::shared_ptr<Waiter> take(const commands::Session& session);
  void refuse(const std::shared_ptr<Waiter>& waiter, const Error& error);

  Shared& shared_;
  Host& host_;
  Runner& runner_;
  MessageDelivery& message_delivery_;
  unsigned worker_;
  std::vector<KeyName> ready_;  // changed by this worker, with clients that wait for them
  std::unordered_set<std::string> ready_names_;
  std::vector<commands::KeyPosition> positions_;
};

}  // namespace banyan::dispatch
