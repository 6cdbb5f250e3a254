// QuorumRegisters: judges what clients were told about keys that they set to values of their own:
// each value is written once, so a reply names the write that it shows.
//
// Vocabulary   A write *holds* since it was acknowledged, or since a read that showed it was
//              answered, whichever came first. One whose outcome is not known may hold from any
//              moment on, or never. It is *present* when a request that writes or shows it begins.
// Invariants   A read shows no write that was refused. Of two writes of a key one came first: not
//              each of them held before the other one was present for the last time.
// Threads      None.
#pragma once

#include <map>
#include <string>

#include "base/time.h"

namespace banyan::sim {

class QuorumRegisters {
 public:
  // Each returns the value that the write sets.
  int begin_write(int key, Instant now);
  void on_acknowledged(int key, int value, Instant now) { hold(key, value, now); }
  void on_refused(int key, int value);
  // `value`: 0 for none. `may_be_old`: the read need not show the latest write.
  void on_read(int key, int value, Instant began, Instant now, bool may_be_old);

  const std::string& failure() const { return failure_; }
  std::uint64_t acknowledged() const { return acknowledged_; }
  std::uint64_t reads() const { return reads_; }

 private:
  struct Write {
    Instant present = Instant::min();
    Instant holds_since = Instant::max();
    bool is_refused = false;
  };
  struct Key {
    std::map<int, Write> writes{{0, {.holds_since = Instant::min()}}};
  };
  void hold(int key, int value, Instant now);

  std::map<int, Key> keys_;
  int last_value_ = 0;
  std::uint64_t acknowledged_ = 0, reads_ = 0;
  std::string failure_;
};

}  // namespace banyan::sim
