// LongCommand: a read that can take too long to be done at once. It is done in *slices* of about a
// millisecond, between which the worker serves its other clients (Call::run_in_slices()).
//
// Threads   The worker of the client. The first slice runs within the command, under its locks.
#pragma once

#include <memory>

#include "base/result.h"
#include "base/time.h"
#include "resp/reply_writer.h"

namespace banyan::commands {

class LongCommand {
 public:
  virtual ~LongCommand() = default;

  // Runs a slice, and returns true when the command has ended.
  virtual bool step(UnixMs now) = 0;
  // Whether the next slice needs the locks of all keys. Otherwise it gets none.
  virtual bool needs_keys() const = 0;
  // Called once, after the end. It writes a reply or returns an error, like a handler.
  virtual Result<> write(resp::ReplyWriter& reply) = 0;
  // Called last, if the client has been blocked. What it returns is freed in the background.
  virtual std::shared_ptr<void> take_remains() { return nullptr; }
};

}  // namespace banyan::commands
