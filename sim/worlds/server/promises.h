// Promises: what a node with an append-only file has told its clients, and so what it must still
// know when it comes back.
//
// Vocabulary   A *write* is a transaction that counts in three places: all writes, those of its
//              writer, and the length of its writer's list. Its *turn* is its number among all.
//              What is *kept* outlives the end of the process; what is *safe* that of the machine.
// Invariants   What comes back is a prefix of the history: so many writes as their count says,
//              none of them in part, with each one that is kept or safe, and all that was read.
// Threads      None.
// Failure      compare() says what is wrong.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace banyan::sim {

enum class Outlives : std::uint8_t { nothing, process, machine };

class Promises {
 public:
  explicit Promises(std::size_t writers) : writers_(writers) {}

  // What a restart found, or a client sees.
  struct Counts {
    std::int64_t all = 0;
    std::vector<std::int64_t> by_writer = {}, list_lengths = {};
  };

  void on_write(std::size_t writer, std::int64_t turn, std::int64_t number, Outlives what,
                Instant now);
  void on_read(std::int64_t all, Outlives what);
  // Whatever was acknowledged to this writer until now is on the disk.
  void on_synced(std::size_t writer, std::int64_t number);
  // So is what was acknowledged so long before the last acknowledgement.
  void set_lag(Duration lag) { lag_ = lag; }
  void on_all_synced();

  // After a restart: the history goes on from there. `outlived` is what had ended.
  Result<> compare(const Counts& found, Outlives outlived, Instant now);

  std::uint64_t acknowledged() const { return acknowledged_; }
  std::int64_t told(std::size_t writer) const { return writers_[writer].told; }

 private:
  struct Told {
    std::int64_t number;
    Instant at;
  };
  struct Writer {
    std::int64_t told = 0, kept = 0, safe = 0;        // the last one that is
    std::deque<Told> recent = {};                     // kept, and safe when time has passed
    std::map<std::int64_t, std::int64_t> turns = {};  // by their numbers
  };
  Result<> compare(std::size_t writer, const Counts& found, Outlives outlived) const;

  std::vector<Writer> writers_;
  std::int64_t read_kept_ = 0, read_safe_ = 0;
  Duration lag_{};
  std::uint64_t acknowledged_ = 0;
};

}  // namespace banyan::sim
