// Store: persists records beyond the life of a dashboard, and determines which of several
// dashboards is the leader.
//
// Vocabulary   A *record* is a JSON text with a name such as "jobs/7". The *leader* is the only
//              dashboard that may write; the others only read the records.
// Invariants   A write is atomic, and succeeds only while this dashboard is the leader. A former
//              leader therefore cannot overwrite a record of its successor.
// Threads      The event loop's thread.
// Failure      A write reports why it failed. If its outcome is unknown, the error is
//              Errc::timed_out, and this dashboard stops leading until it has read the records
//              again.
// Callbacks    Never run inside a call of this interface.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace banyan::dashboard {

using Records = std::map<std::string, std::string>;

class Store {
 public:
  static constexpr std::size_t kChangesMax = 100;  // per write

  struct Change {
    std::string name;
    std::optional<std::string> record;  // none: the record is removed
  };
  struct PastTrouble {
    std::string text = {};  // empty: there has been none
    UnixMs time = 0;
  };
  using OnDone = std::move_only_function<void(Result<> done)>;

  Store() = default;
  virtual ~Store() = default;
  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;

  virtual bool leads() const = 0;
  virtual std::string leader() const = 0;   // the leader's address; empty if unknown
  virtual std::string trouble() const = 0;  // why there is no leader, or writes fail
  // The latest error of a shared store, even if it is over.
  virtual PastTrouble last_trouble() const { return {}; }
  virtual const Records& records() const = 0;

  virtual void write(std::vector<Change> changes, OnDone on_done) = 0;
  // Called every second. A Store in which clients discover proxies publishes these.
  virtual void publish_proxies(const std::vector<std::string>& /*running*/) {}

  // Called after leads() or a record has changed, unless write() made the change.
  std::move_only_function<void()> on_change = [] {};
};

}  // namespace banyan::dashboard
