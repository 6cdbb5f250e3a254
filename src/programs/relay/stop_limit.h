// Limits how long the relay tries to deliver its last changes after a signal to stop.
//
// How it works  SIGALRM ends the process. A timer of the loop could not do that, because the
//               program waits for its writer after the loop has ended, and a pipe that is not being
//               read may block the writer for ever.
// Invariants    Ending the process loses nothing, because a position is stored only after its
//               changes have been delivered.
// Threads       The main thread. This code takes over SIGALRM.
// Failure       The process writes a log line and ends with exit code 1.
#pragma once

namespace banyan::relay {

// Ends the process in 10 seconds. Further calls do not postpone that.
void limit_time_to_stop();

}  // namespace banyan::relay
