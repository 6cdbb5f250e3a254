// KeyWalks: go over the names of all keys of one database with SCAN.
//
// How it works  One node of each group is asked, a replica that is in step if there is one. After
//               each reply a walk rests for kRest times as long as that took, and longer if there
//               are others: all together never cost a server more than a tenth of a core.
// Invariants    Keys that are there all the time are told; SCAN may name one twice.
// Threads       The loop's.
// Failure       Walk::error: what could not be looked at.
#pragma once

#include <functional>
#include <memory>

#include "operations/caller.h"
#include "operations/survey.h"

namespace banyan::dashboard {

class KeyWalks {
 public:
  // A request that meets a SCAN waits for it: 500 keys at once doubled a server's p99.
  static constexpr int kRest = 9, kKeysPerCall = 100, kKeysPerCallIfBusy = 20;
  static constexpr std::int64_t kBusyRequests = 2000;  // a second; more than a walk makes

  struct Scope {
    std::string pattern = {};  // as of SCAN; empty: all keys
    std::int64_t database = 0;
    bool weighs = false;  // then `integer` of each name is the memory of its key
    bool needs_primaries = false;
  };

  struct Walk {
    // `group` is the number that the Survey has for the group with these keys.
    using OnKeys = std::function<void(const std::vector<resp::Value>& names, std::size_t group)>;

    const Scope scope;
    const OnKeys on_keys;  // not called after stop()
    const UnixMs started;
    std::int64_t keys = 0, seen = 0;  // about
    std::size_t running = 0;          // groups
    bool is_stopped = false;
    std::string error = {};
    std::string memory_error = {};  // why the memory of some keys is unknown

    bool is_running() const { return running > 0 && !is_stopped; }
    int percent() const;
    void stop() { is_stopped |= running > 0; }
  };

  KeyWalks(Loop& loop, const Survey& survey, Caller& caller)
      : loop_(loop), survey_(survey), caller_(caller) {}

  // It goes on until it has ended or is stopped, whether its user keeps it or not.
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
