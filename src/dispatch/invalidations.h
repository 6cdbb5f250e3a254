// Invalidations: tells clients with caches which keys have changed (CLIENT TRACKING).
//
// Invariants   A client hears of a change after the reply of the command that made it, if that
//              command was its own, and before it can see the new value otherwise.
// Threads      One per worker, inside the gate. Functions that take a key: under its lock.
#pragma once

#include <map>

#include "dispatch/message_delivery.h"
#include "dispatch/tracking.h"

namespace banyan::dispatch {

class Invalidations {
 public:
  Invalidations(Shared& shared, MessageDelivery& message_delivery, commands::Context& context)
      : shared_(shared), message_delivery_(message_delivery), context_(context) {}

  // The client's command is about to read these keys.
  void on_read(const commands::Session& session, const commands::CommandSpec& spec,
               std::span<const store::Key> keys);
  // `by`: the client whose command changed it, 0 for the server (expiry, eviction).
  void on_change(unsigned database, const store::Key& key, std::uint64_t by);
  // All keys of a database were deleted or replaced.
  void on_replace();
  // Forgets keys of one partition until there are no more than allowed. The partition's lock is
  // held.
  void limit(unsigned partition, Bytes kept = {});
  // At the end of what changed keys, still under their locks.
  void send();

 private:
  void invalidate(std::string key, const Readers& readers, std::uint64_t by);

  Shared& shared_;
  MessageDelivery& message_delivery_;
  commands::Context& context_;
  bool has_replaced_ = false;
  struct Notice {
    std::shared_ptr<const Message> message;
    Reader reader;
  };
  std::vector<Notice> notices_;
  // The changes that BCAST clients have yet to hear of. It maps the name and the database of each
  // key to the id of the client that changed it.
  std::map<std::pair<std::string, unsigned>, std::uint64_t> changed_;
};

}  // namespace banyan::dispatch
