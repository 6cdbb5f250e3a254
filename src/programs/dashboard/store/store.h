// Store: what outlasts a dashboard, as records, and which of several dashboards leads.
//
// Vocabulary   A *record* is a JSON text by a name: "jobs/7". The *leader* is the one dashboard
//              that may write; the others follow the records.
// Invariants   A write is done whole or not at all, and only while this dashboard leads: one that
//              has been replaced cannot overwrite a record of its successor.
// Threads      The loop's.
// Failure      A write says why it failed. If it may be done all the same, that is
//              Errc::timed_out, and this dashboard does not lead any more until it has read the
//              records anew.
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
  static constexpr std::size_t kChangesMax = 100;  // of one write

  struct Change {
    std::string name;
    std::optional<std::string> record;  // none: it is removed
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
  virtual std::string leader() const = 0;   // the address of its page; empty: none is known
  virtual std::string trouble() const = 0;  // why none leads, or nothing can be written
  // The latest error of a shared store, even if it is over.
  virtual PastTrouble last_trouble() const { return {}; }
  virtual const Records& records() const = 0;

  virtual void write(std::vector<Change> changes, OnDone on_done) = 0;
  // Each second: a Store where clients look for proxies shows them these.
  virtual void tell_proxies(const std::vector<std::string>& /*running*/) {}

  // After leads(), or a record, has changed otherwise than by write().
  std::move_only_function<void()> on_change = [] {};
};

}  // namespace banyan::dashboard
