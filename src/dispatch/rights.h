// Rights: whether the user of a client may run a command. Refusals are reported to
// Shared::refusals.
//
// Threads   The worker that runs the command, inside the gate, so that no rights change.
#pragma once

#include "dispatch/shared.h"

namespace banyan::dispatch {

// The fast path for a command with one key from a user with limited rights. Returns true if the
// command is certainly allowed. Otherwise check_rights() must decide.
inline bool has_rights(const commands::Session& session, const commands::Found& found,
                       std::span<const store::Key> keys) {
  return found.only_key != 0 && users::user_of(session).rights().allows(found, keys[0].text);
}

enum class Occasion : std::uint8_t {
  received,  // from the client
  executed,  // by EXEC: the rights may have changed since the command was queued
  scripted,  // called by a script
  resumed,   // for a client that waited for keys: the session is a copy without a connection
};
Result<> check_rights(const Shared& shared, commands::Session& session,
                      const commands::Found& found, std::span<const Bytes> words,
                      Occasion occasion);

}  // namespace banyan::dispatch
