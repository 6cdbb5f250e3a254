// Troubles: what is wrong with a shared Store at the moment, for /api/store and for the log.
//
// Vocabulary   A *task* is something that a Store does repeatedly. Each task has at most one cause
//              of trouble, which remains until the Store clears it.
// Invariants   The success of one task does not hide the trouble of another: a store that is full
//              still answers reads. A cause is logged once, and again only after the store has
//              worked for kCalm, so a fault that comes and goes does not fill the log.
// Threads      The event loop's thread.
// Failure      None.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "base/env.h"
#include "programs/dashboard/store/store.h"

namespace banyan::dashboard {

// Receives one sentence, without a line end.
using StoreLog = std::function<void(const std::string& line)>;

class Troubles {
 public:
  static constexpr Duration kCalm = 5s;
  static constexpr std::size_t kLoggedMax = 50;  // causes logged until the store recovers

  enum class Task : std::uint8_t {
    reading,
    renewing,   // renewing the lease
    electing,   // becoming the leader
    fencing,    // the first write of a leader, which shows that it can write
    writing,    // a record that the store refuses although it accepts others
    announcing  // publishing the nodes of proxies
  };

  // `unanswered` is the trouble with reading until the first answer. It is not logged.
  Troubles(Loop& loop, std::string unanswered, StoreLog log)
      : loop_(loop), log_(std::move(log)), causes_{{Task::reading, std::move(unanswered)}} {}

  void note(Task task, const std::string& cause);
  // Call it whenever the task succeeds, because that is also when the recovery is logged.
  void clear(Task task);

  bool has(Task task) const { return causes_.contains(task); }
  std::string text() const;  // each cause once; empty if there is none
  const Store::PastTrouble& last() const { return last_; }

 private:
  Loop& loop_;
  const StoreLog log_;
  std::map<Task, std::string> causes_;
  std::set<std::string> logged_;
  Instant troubled_{};  // the last time at which there was a cause
  Store::PastTrouble last_;
};

}  // namespace banyan::dashboard
