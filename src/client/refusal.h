// Refusals: the errors by which a server says that a command has not run, and that another server
// will run it, or the same one later.
//
// Threads   A pure function.
#pragma once

#include "base/bytes.h"

namespace banyan::client {

// Returns the first of these replies, which is an error, without its '-' and its line end. If EXEC
// itself was refused, so that nothing has run, the result is the reason for that.
Bytes reason_in(Bytes replies);

// `error` is without its '-' and its line end. A script can answer any error after it has written:
// for scripts, only the exact texts of servers count, and not their first words.
bool is_refusal(Bytes error, bool has_slots, bool is_of_script);

// Returns whether a primary in quorum mode has lost its majority. The outcome is then as unknown as
// after a broken connection.
inline bool is_unconfirmed(Bytes error) {
  return error.starts_with("UNCERTAIN No majority of the voters");
}

}  // namespace banyan::client
