// Host: what running scripts ask of the server.
//
// Threads   As the interpreter.
#pragma once

#include <span>

#include "base/log_line.h"
#include "base/result.h"
#include "resp/output.h"
#include "resp/reply_writer.h"

namespace banyan::scripts {

// What a running script asks of the server.
class Host {
 public:
  // Runs a command, whose reply is then in `reply`. An error: it was refused, and counted.
  virtual Result<> run_command(std::span<const Bytes> words, resp::Protocol protocol,
                               resp::Output& reply) = 0;
  // Whether the user may run the command; an error if its name or its number of words is wrong.
  virtual Result<bool> may_run(std::span<const Bytes> words) = 0;
  virtual void log(LogLevel level, Bytes text) = 0;
  // Whether what follows goes to the log, that is to files and replicas.
  virtual void set_logging(bool on) = 0;
  // From some moment on, for os.clock().
  virtual double seconds() const = 0;
  // The script was interrupted, and asks whether to go on. An error ends it.
  virtual Result<> on_interrupt() = 0;

 protected:
  ~Host() = default;
};

}  // namespace banyan::scripts
