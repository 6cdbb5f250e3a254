// KeyWalks: iterates over the names of all keys of one database with SCAN.
//
// How it works  One node of each group is scanned, preferably a replica that is in sync. After each
//               reply, a walk sleeps kRest times as long as the request took, and longer if other
//               walks are running. All walks together therefore use at most a tenth of a core on a
//               server.
// Invariants    Every key that exists throughout the walk is reported. SCAN may return a key twice.
// Threads       The event loop's thread.
// Failure       Walk::error says what could not be scanned.
#pragma once

#include <functional>
#include <memory>

#include "operations/caller.h"
#include "operations/survey.h"
#include "programs/dashboard/core/operations.h"

namespace banyan::dashboard {

class KeyWalks {
 public:
  // Clients wait while the server runs a SCAN. With 500 keys per call, a server's p99 doubled.
  static constexpr int kRest = 9, kKeysPerCall = 100, kKeysPerCallIfBusy = 20;
  static constexpr std::int64_t kBusyRequests = 2000;  // per second; more than a walk sends

  struct Scope {
    std::string pattern = {};  // as for SCAN; empty: all keys
    std::int64_t database = 0;
    bool weighs = false;  // if set, `integer` of each name is the memory of its key
    bool needs_primaries = false;
  };

  struct Walk {
    // `group` is the number that the Survey has for the group with these keys.
    using OnKeys = std::function<void(const std::vector<resp::Value>& names, std::size_t group)>;

    const Scope scope;
    const OnKeys on_keys;  // not called after stop()
    const UnixMs started;
    std::int64_t keys = 0, seen = 0;  // estimates
    std::size_t running = 0;          // groups that are still being scanned
    bool is_stopped = false;
    std::string error = {};
    std::string memory_error = {};  // why the memory of some keys is unknown

    bool is_running() const { return running > 0 && !is_stopped; }
    int percent() const;
    void stop() { is_stopped |= running > 0; }
  };

  KeyWalks(Loop& loop, const Survey& survey, Caller& caller)
      : loop_(loop), survey_(survey), caller_(caller) {}

  // The walk runs until it finishes or is stopped, even if the caller drops the pointer.
  std::shared_ptr<Walk> start(Scope scope, Walk::OnKeys on_keys);

  // Other work on many keys shares the walks' tenth of a core. It calls join() and leave() around
  // its requests, and paces them with the two functions that follow.
  void join() { ++running_; }
  void leave() { --running_; }
  int keys_per_call(const std::string& address) const;
  Duration rest_after(Instant begun) const;

  std::int64_t default_database() const { return caller_.database(); }

 private:
  // The part of a walk that covers one group.
  struct Part {
    std::shared_ptr<Walk> walk;
    std::size_t group;
    Destination server;
  };

  void scan(const Part& part, const std::string& cursor);
  void weigh(const Part& part, std::vector<resp::Value> names, std::function<void()> next);
  void end(Walk& walk, const std::string& error);

  Loop& loop_;
  const Survey& survey_;
  Caller& caller_;
  int running_ = 0;  // walks, and other work that has joined
};

}  // namespace banyan::dashboard
