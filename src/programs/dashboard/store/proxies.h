// Proxies: which of the proxies that are known run, for clients that look for one.
//
// How it works  Some are given with the settings; further ones have a record, "proxies/HOST:PORT",
//               whatever it says. Each is asked for a PING every kInterval.
// Invariants    A proxy runs if it has answered the last PING, be it with an error.
// Threads       The loop's.
// Failure       One that does not answer is silent.
#pragma once

#include <map>

#include "operations/caller.h"
#include "programs/dashboard/store/store.h"

namespace banyan::dashboard {

class Proxies {
 public:
  static constexpr Duration kInterval = 1s;

  Proxies(Loop& loop, Store& store, std::vector<std::string> given);
  ~Proxies();
  Proxies(const Proxies&) = delete;
  Proxies& operator=(const Proxies&) = delete;

  std::vector<std::string> running() const;
  std::string list() const;  // JSON: {"running":["10.0.0.5:6390"],"silent":[]}

  static std::string record_of(const std::string& address) { return "proxies/" + address; }

 private:
  struct State {
    bool is_asked = false, runs = false;
  };

  void look();

  Loop& loop_;
  Store& store_;
  const std::vector<std::string> given_;
  Caller caller_;
  std::map<std::string, State> proxies_;  // by address
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::dashboard
