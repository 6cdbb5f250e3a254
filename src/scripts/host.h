// Host: the interface through which running scripts use the server.
//
// Threads   The same as for Interpreter.
#pragma once

#include <span>

#include "base/log_line.h"
#include "base/result.h"
#include "resp/output.h"
#include "resp/reply_writer.h"

namespace banyan::scripts {

// The services that the server provides to a running script.
class Host {
 public:
  // Runs a command and writes its reply to `reply`. An error means that the command was refused,
  // and that the refusal has been counted in the statistics.
  virtual Result<> run_command(std::span<const Bytes> words, resp::Protocol protocol,
                               resp::Output& reply) = 0;
  // Returns whether the user may run the command, or an error if its name or arity is wrong.
  virtual Result<bool> may_run(std::span<const Bytes> words) = 0;
  virtual void log(LogLevel level, Bytes text) = 0;
  // Sets whether the following writes go to the replication log, and so to files and replicas.
  virtual void set_logging(bool on) = 0;
  // Returns the seconds since an arbitrary moment, for os.clock().
  virtual double seconds() const = 0;
  // Called when the script has been interrupted. Returning an error ends the script.
  virtual Result<> on_interrupt() = 0;

 protected:
  ~Host() = default;
};

}  // namespace banyan::scripts
