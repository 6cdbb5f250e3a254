// Tracking: client-side caching for one client. It passes the servers' invalidations to the client,
// and remembers what CLIENT CACHING has said about the next command.
//
// Invariants   After a reply that may be older than a change, the client receives an invalidation
//              for that change.
// Threads      Only the worker's thread uses it.
// Failure      If invalidations may have been missed, the client is told to forget all keys.
#pragma once

#include "client/router.h"
#include "programs/proxy/core/login.h"
#include "programs/proxy/core/reply_queue.h"

namespace banyan::proxy {

class Tracking final : public client::Tracker {
 public:
  Tracking(ReplyQueue& replies, const Login& login) : replies_(replies), login_(login) {}
  Tracking(const Tracking&) = delete;
  Tracking& operator=(const Tracking&) = delete;

  // This applies to the next command, or to the next transaction.
  client::Caching caching() const { return caching_; }
  void set_caching(client::Caching caching) { caching_ = caching; }

  void on_changed(const resp::Value& invalidation) override;
  void on_forgotten() override;

 private:
  void push_invalidation(Bytes push);

  ReplyQueue& replies_;
  const Login& login_;
  client::Caching caching_ = client::Caching::as_usual;
};

}  // namespace banyan::proxy
