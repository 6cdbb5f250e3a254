// How the users and the settings of a member differ from what its files are rendered with.
//
// Invariants   Users and settings that a person has added are no difference.
// Threads      None; pure functions.
#pragma once

#include "deploy/view.h"

namespace banyan::deploy {

// Returns the commands that make the users as described.
std::vector<client::Words> user_changes(const View& view, const Seen& member);
// Returns the settings that differ, and the defaults of those that the description no longer has.
std::vector<Setting> setting_changes(const View& view, const Seen& member);
// Returns the settings that the member will have.
SettingValues settings_to_come(const View& view, const Seen& member);
// Returns the password with which the member logs in to others, or nothing if it does not tell.
Bytes password_of(const Seen& member);

}  // namespace banyan::deploy
