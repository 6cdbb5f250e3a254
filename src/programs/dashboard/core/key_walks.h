// KeyWalks: go over the names of all keys with SCAN.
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

  struct Walk {
    using OnKeys = std::function<void(const std::vector<resp::Value>& names)>;

    const std::string pattern;  // as of SCAN; empty: all keys
    const OnKeys on_keys;       // not called after stop()
    const UnixMs started;
    const bool weighs = false;        // then `integer` of each name is the memory of its key
    std::int64_t keys = 0, seen = 0;  // about
    std::size_t running = 0;          // groups
    bool is_stopped = false;
    std::string error = {};

    bool is_running() const { return running > 0 && !is_stopped; }
    int percent() const;
    void stop() { is_stopped |= running > 0; }
  };

  KeyWalks(Loop& loop, const Survey& survey, Caller& caller)
      : loop_(loop), survey_(survey), caller_(caller) {}

  // It goes on until it has ended or is stopped, whether its user keeps it or not.
  std::shared_ptr<Walk> start(std::string pattern, Walk::OnKeys on_keys, bool weighs = false);

 private:
  void scan(const std::shared_ptr<Walk>& walk, const std::string& address,
            const std::string& cursor);
  void weigh(const std::shared_ptr<Walk>& walk, const std::string& address,
             std::vector<resp::Value> names, std::function<void()> next);
  void end(Walk& walk, const std::string& error);

  Loop& loop_;
  const Survey& survey_;
  Caller& caller_;
  int running_ = 0;  // walks
};

}  // namespace banyan::dashboard
