// The limit on how long the relay tries to deliver its last changes after it was told to stop.
//
// How it works  The kernel's alarm ends the process. A timer of the loop could not, because the
//               program waits for its writer after the loop has ended, and a writer may be blocked
//               for ever by a pipe that nobody reads.
// Invariants    Nothing is lost by ending there: a position is noted only after its changes.
// Threads       The main one. It takes SIGALRM for itself.
// Failure       The process writes a log line and ends with exit code 1.
#pragma once

namespace banyan::relay {

// Ends the process in 10 seconds. Further calls do not postpone that.
void limit_time_to_stop();

}  // namespace banyan::relay
