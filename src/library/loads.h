// Loads: the state of get_or_load() in one process. get_or_load() caches values from a database on
// the server, so that only one of many callers, across all processes, queries the database.
//
// Vocabulary   The caller that loads a key holds its *lease*. The lease is a separate key in the
//              same slot, whose value is a token. A special value instead records that the database
//              has no such row.
// Invariants   A loaded value is stored only if the lease is still held, which is checked in the
//              same atomic step. forget() ends the lease, so a value that was read before the
//              database changed is not stored afterwards.
// How it works A thread renews the leases of slow loaders. The lease of a process that has died
//              expires within a second.
// Threads      Any.
// Failure      When no server can be reached, or the server refuses the lease, a few callers at a
//              time query the database, and the others fail.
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

  // Waits while another thread of this process works on the key, and then reserves the key for the
  // caller until leave(). Returns false if the deadline passes first.
  bool enter(const std::string& key, std::chrono::steady_clock::time_point deadline);
  void leave(const std::string& key);

  // `renew` is called every 300 ms until end_renewing().
  void begin_renewing(const std::string& key, std::function<void()> renew);
  void end_renewing(const std::string& key);

  // Returns whether the caller may query the database while the server is unavailable. If so, the
  // caller must call leave_database() afterwards.
  bool enter_database();
  void leave_database();

  // These maintain the average duration of a load.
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
  std::thread thread_;  // started for the first renewal
};

}  // namespace banyan::library
