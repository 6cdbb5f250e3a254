// Audit: a log of who changed what, as lines of JSON:
//
//   {"time":"2026-01-31T12:00:00Z","user":"ann","from":"10.0.0.9","action":"promote",...}
//
// Invariants   No line has a password or a value. A change whose line cannot be written is refused.
//              After the file has been renamed or removed, the log continues in a new one.
// Threads      The main loop's thread.
// Failure      A disk error is returned to the caller.
#pragma once

#include <string>

#include "base/env.h"
#include "json/writer.h"
#include "os/log_writer.h"

namespace banyan::dashboard {

class Audit {
 public:
  // If `path` is empty, the log goes to standard output.
  static Result<Audit> open(Env& env, const std::string& path);

  // `more` has further members of the object, and may be empty.
  Result<> write(Bytes user, Bytes from, Bytes action, json::Members more);

 private:
  explicit Audit(Env& env) : env_(&env) {}

  Env* env_;
  std::unique_ptr<os::LogWriter> file_;
};

}  // namespace banyan::dashboard
