// Tracker: the interface through which a client-side cache learns from a Router that its entries
// are out of date. TrackerFeed is the Router's end of it.
//
// Threads   Only the event loop's thread.
// Failure   None.
#pragma once

#include "resp/reply_parser.h"

namespace banyan::client {

// Is notified of changes to the keys that were read through a Router with tracking enabled.
class Tracker {
 public:
  virtual void on_changed(const resp::Value& invalidation) = 0;  // the raw push message
  // Invalidations for some keys will no longer arrive, because a connection has closed or the keys
  // have moved to another server. This can run inside a call to the Router.
  virtual void on_forgotten() = 0;

 protected:
  ~Tracker() = default;
};

// Passes events to a Tracker, and drops them while none is set.
class TrackerFeed {
 public:
  void set(Tracker* tracker) { tracker_ = tracker; }

  // Ignores push messages other than invalidations.
  void on_push(const resp::Value& value) const {
    if (tracker_ != nullptr && value.items.size() == 2 && value.items[0].text == "invalidate")
      tracker_->on_changed(value);
  }
  void forget_all() const {
    if (tracker_ != nullptr) tracker_->on_forgotten();
  }

 private:
  Tracker* tracker_ = nullptr;
};

}  // namespace banyan::client
