// Output: where changes go.
//
// Invariants   What is added leaves with send(), and only once it has arrived may a restart go on
//              behind it: a change may come twice, none is lost.
// Threads      The loop's.
// Failure      An output tries again until it succeeds, with a log line each time; what can never
//              succeed ends the program (OutputOwner::on_hopeless).
#pragma once

#include "base/env.h"
#include "changes/change.h"
#include "data/persist/rdb_parser.h"

namespace banyan::changes {

inline constexpr Duration kRetryPause = 1s;

class OutputOwner {
 public:
  virtual void on_trouble(const Error& error) = 0;
  virtual void on_hopeless(const Error& error) = 0;
  // The server whose changes come.
  virtual std::optional<Address> primary() const = 0;
  // What the output has told cannot be mended by what comes: it needs a new snapshot.
  virtual void start_over() = 0;

 protected:
  ~OutputOwner() = default;
};

class Output {
 public:
  virtual ~Output() = default;

  // Comes first, once. Tells where an earlier run has ended; nullopt: there was none, or it ended
  // inside of a snapshot.
  using Found = std::move_only_function<void(std::optional<StreamPosition>)>;
  virtual void start(Found found) = 0;

  virtual void begin_snapshot() = 0;
  virtual void add_key(std::int64_t database, const persist::RdbKey& key, int version) = 0;
  virtual void add_function(Bytes code) = 0;
  virtual void end_snapshot(const StreamPosition& at) = 0;
  virtual void add(const Change& change) = 0;

  // Bytes that were added and have not left.
  virtual std::size_t size() const = 0;
  // Not while an earlier one is under way. `position` is behind all that was added; nullopt: inside
  // of a snapshot. If it is not `noted`, a restart may go on at an earlier one.
  virtual void send(const std::optional<StreamPosition>& position, bool noted, Task done) = 0;
};

}  // namespace banyan::changes
