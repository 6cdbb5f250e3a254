// Loads: get_or_load(): values of a database that are kept in Redis, so that of many callers, in
// all programs, one asks the database.
//
// Vocabulary   A *lease* of a key is held by the caller that loads it: a key of its own, in the
//              same slot, with a token. Its other value says that the database has no such row.
// Invariants   What is loaded is stored only under a lease that still holds, in one step. forget()
//              ends leases: what was read before the database changed is not stored after it.
// How it works A thread renews the leases of loaders that take long; that of a program that has
//              died ends within a second.
// Threads      Any.
// Failure      When no server can be reached, or the server refuses the lease, a few callers at
//              once ask the database, and the others fail.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "base/rng.h"

namespace banyan::library {

class Loads {
 public:
  Loads();
  ~Loads();
  Loads(const Loads&) = delete;
  Loads& operator=(const Loads&) = delete;

  // Waits while another thread of this program is busy with the key; then it is the caller's until
  // leave(). False: not in time.
  bool enter(const std::string& key, std::chrono::steady_clock::time_point deadline);
  void leave(const std::string& key);

  // `renew` is called every 300 ms until end_renewing().
  void begin_renewing(const std::string& key, std::function<void()> renew);
  void end_renewing(const std::string& key);

  // While Redis is gone: whether the caller may ask the database. leave_database() follows.
  bool enter_database();
  void leave_database();

  // How long loading takes, on average.
  void note_cost(double ms);
  double cost_ms();

  std::string draw_token();
  double draw();  // in [0, 1)

 private:
  void run();

  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<std::string, bool> busy_;
  std::map<std::string, std::function<void()>> renewals_;
  std::size_t in_database_ = 0;
  double cost_ms_ = 0;
  Rng rng_;
  bool is_ending_ = false;
  std::thread thread_;  // made for the first renewal
};

}  // namespace banyan::library
