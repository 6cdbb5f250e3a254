// Reports in Activity what users delete or overwrite, so that a colleague finds the time to which a
// backup must be restored.
//
// Invariants   An action is reported once a server has confirmed it, and its time of restore lies
//              before the request was sent. Only the leader can store an entry, so other dashboards
//              pass their entries on to it.
// Threads      The main loop's thread.
// Failure      If no leader takes an entry, only this dashboard shows it, until it ends.
#pragma once

#include "programs/dashboard/api.h"

namespace banyan::dashboard {

struct UserAction {
  std::string text;          // follows the name of the user, as in "deleted a key in database 0"
  std::string pattern = {};  // as for SCAN; empty if the keys are not known
  bool changes_data = true;
};

// Returns the pattern that matches only this key.
std::string pattern_of_key(Bytes key);

// Reports an action that begins now.
void report_action(const Call& call, const UserAction& action);
// Returns a call that reports the action if it is answered with success.
Call reporting_success(const Call& call, UserAction action);

}  // namespace banyan::dashboard
