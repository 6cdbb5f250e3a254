// KeyChanges: the consequences of a change of a key: events for subscribers, and notes to clients
// that watch the key, cache it or wait for it.
//
// Threads   One per worker, inside the gate, under the lock of the key.
#pragma once

#include "dispatch/invalidations.h"
#include "dispatch/runner.h"
#include "dispatch/waiting.h"

namespace banyan::dispatch {

class KeyChanges final : public commands::ChangeObserver {
 public:
  KeyChanges(Shared& shared, Runner& runner, MessageDelivery& message_delivery,
             WaitingClients& waiting, Invalidations& invalidations)
      : shared_(shared),
        runner_(runner),
        message_delivery_(message_delivery),
        waiting_(waiting),
        invalidations_(invalidations) {}

  // All databases are about to be replaced by these. Within Dispatcher::change_alone().
  void announce(std::span<const std::shared_ptr<store::TableSet>> content);

  void on_fields(unsigned database, Bytes key, Bytes event, std::span<const Bytes> fields) override;
  void on_change(unsigned database, Bytes key, commands::EventKind kind, Bytes event) override;
  void on_replace(unsigned database, const store::TableSet* by) override;

 private:
  Shared& shared_;
  Runner& runner_;
  MessageDelivery& message_delivery_;
  WaitingClients& waiting_;
  Invalidations& invalidations_;
};

}  // namespace banyan::dispatch
