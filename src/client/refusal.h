// Refusals: the errors by which a server reports that a command has not run, but can run on another
// server or on the same server later.
//
// After an attempt that may have run, only listed errors are passed on, and all others become
// UNCERTAIN. A list of forbidden errors would make each new refusal of a server a way to lose a
// job.
//
// Threads   A pure function.
#pragma once

#include "base/bytes.h"

namespace banyan::client {

// Returns the first of these replies, which must be an error, without its '-' and its line end. If
// EXEC itself was refused, so that nothing has run, the result is the reason for the refusal.
Bytes reason_in(Bytes replies);

// `error` is given without its '-' and its line end. A script can return any error after it has
// written. For scripts, therefore, the whole text must match that of a server, not just the code.
bool is_refusal(Bytes error, bool has_slots, bool is_of_script);

// Returns whether a primary in quorum mode has lost its majority. The outcome is then as unknown as
// after a broken connection.
inline bool is_unconfirmed(Bytes error) {
  return error.starts_with("UNCERTAIN No majority of the voters");
}

// Returns whether this error may be the reply to a request whose earlier attempt may have run. That
// is so if it describes the key as it is now, on which applications act, or if it admits the doubt.
bool holds_for_all_attempts(Bytes error);

}  // namespace banyan::client
