// Waiter: a client that waits for keys, with all that is needed to run its command again on any
// worker's thread.
//
// Vocabulary   Its *places* are where it stands in the queues of its keys (key_interest.h).
// Threads      `waiting`, `places` and `retry_at`: under the locks of all its keys (`locks`).
//              `timer`: its own worker's. The rest does not change.
#pragma once

#include <map>
#include <memory>

#include "base/env.h"
#include "commands/registry.h"
#include "commands/session.h"
#include "commands/waiting.h"
#include "data/store/keyspace.h"
#include "dispatch/owned_words.h"
#include "dispatch/receipts.h"
#include "dispatch/write_guard.h"

namespace banyan::dispatch {

struct KeyWaiters;
struct Waiter;
using Waiters = std::map<std::uint64_t, std::shared_ptr<Waiter>>;  // by their tickets

struct Waiter {
  Waiter(const commands::Session& client, const commands::Found& command,
         std::span<const Bytes> request)
      : found(command), words(request) {
    session.id = client.id;
    session.kind = client.kind;
    session.database = client.database;
    session.protocol = client.protocol;
    session.authenticated = client.authenticated;
    session.user = client.user;
    session.reads_replica = client.reads_replica;
    session.uses_ipv6 = client.uses_ipv6;
    session.uses_tls = client.uses_tls;
    session.no_touch = client.no_touch;
    session.peer = client.peer;
    session.name = client.name;
  }

  store::LockSet awaited_locks() const {
    store::LockSet set;
    for (std::size_t i = 0; i < awaited_keys; ++i) set.add(store::partition_of(keys[i].table));
    return set;
  }

  unsigned worker = 0;
  commands::Session session;                // as it was when it began to wait
  std::shared_ptr<const WriteGuard> guard;  // its client's, if the command is guarded
  std::optional<ReceiptTicket> receipt;
  commands::Found found;
  OwnedWords words;
  std::vector<store::Key> keys;  // their texts are in `words`
  store::LockSet locks;          // of all `keys`
  std::size_t awaited_keys = 0;  // the first so many of `keys`
  values::Type type = values::Type::string;
  bool also_when_gone = false;
  bool silent = false;       // CLIENT REPLY OFF: it wants no reply
  bool closes = false;       // its reply is the last it gets
  bool hears = false;        // it is a subscriber, too
  std::uint64_t ticket = 0;  // grows in the order in which clients began to wait

  bool waiting = true;
  std::vector<KeyWaiters*> places;
  std::optional<UnixMs> retry_at;
  UnixMs deadline = commands::kWaitForever;

  TimerId timer = TimerId::none;
};

}  // namespace banyan::dispatch
