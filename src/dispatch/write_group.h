// WriteGroup: consecutive commands of one pipeline whose writes go to the log in a single append.
//
// With several workers, each append takes the log's last cache lines from another core, which
// costs more than a SET. A group shares that cost among its commands
// (docs/decisions/0055-pipelined-writes-are-logged-in-groups.md).
//
// Invariants   A group keeps the locks of all its commands, including those of its reads, until
//              its writes are in the log. To other workers it therefore looks like a transaction,
//              and rules R3 and R7 hold. A group never waits for a lock while it holds one.
// Threads      Each worker has one, and ends it before it leaves the gate or runs another kind of
//              command.
#pragma once

#include <string>

#include "dispatch/hold.h"
#include "dispatch/runner.h"

namespace banyan::dispatch {

class WriteGroup {
 public:
  WriteGroup(Shared& shared, Holds& holds, Runner& runner)
      : shared_(shared), holds_(holds), runner_(runner) {}

  // Returns true if the request is part of a group, which then holds its lock. Otherwise no group
  // is open, and the caller takes the request's hold. `is_followed`: the batch has more requests.
  bool join(commands::Session& session, const Request& request, std::span<const store::Key> keys,
            bool is_followed);
  // Takes the effects of the command that has just run; `raw` is the command as it was received.
  // Returns false if the caller must log them, after the earlier writes that this call has logged.
  bool keep(commands::Session& session, Bytes raw);
  // Logs the writes, and passes the locks to the caller.
  Hold close(commands::Session& session);
  void end(commands::Session& session) {
    if (is_open()) [[unlikely]]
      holds_.release(close(session));
  }

 private:
  // Longer groups save little more, and keep other workers waiting for their partitions.
  static constexpr unsigned kCommandsMax = 16;
  static constexpr std::size_t kCommandBytesMax = 2048;

  bool is_open() const { return commands_ != 0; }
  void append(commands::Session& session);

  Shared& shared_;
  Holds& holds_;
  Runner& runner_;
  unsigned commands_ = 0;
  std::string writes_;  // that are not in the log yet
};

}  // namespace banyan::dispatch
