// The settings of the servers that a description determines: our defaults and the user's own.
//
// Threads   None; pure functions.
#pragma once

#include "deploy/description.h"
#include "deploy/tree.h"

namespace banyan::deploy {

// Reads the key `settings`. The rest of `description` must have been read.
std::vector<Setting> read_settings(const Keys& keys, const Description& description,
                                   Platform platform);

// Returns the lease of a group with Sentinels whose description does not set one.
inline Setting default_lease() { return {"primary-lease", "1000"}; }
// The server's default for the setting, or nothing if there is no such setting.
std::optional<Setting> default_of(Bytes name);
// The settings that the lines of a configuration file give. Other lines are skipped.
std::vector<Setting> settings_in(Bytes file);
SettingValues values_of(const std::vector<Setting>& settings);
// Returns an empty text if the setting is absent.
Bytes value_in(const SettingValues& values, Bytes name);
// The command that returns all settings of a member that the core needs.
std::vector<std::string> settings_question(const Description& description, bool is_sentinel);
// The line of a configuration file, with its line end.
std::string line_of(const Setting& setting);
// The value of described-settings for these settings.
std::string names_of(const std::vector<Setting>& settings);

}  // namespace banyan::deploy
