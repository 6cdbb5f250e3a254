// Configuration: everything that a Sentinel needs after a restart, as one value.
//
// Vocabulary   Administrators choose the *settings* of a group; the rest is *state*, on which
//              Sentinels agree among themselves.
// Threads      None; values.
#pragma once

#include <map>
#include <vector>

#include "protocols/sentinel/types.h"

namespace banyan::sentinel {

struct GroupSettings {
  static constexpr Duration kDownAfter = 30s;

  std::string name;
  std::size_t quorum = 1;  // Sentinels that must agree that the primary is down
  Duration down_after = kDownAfter;
  bool is_default_chosen = false;  // an administrator has set down_after to kDownAfter
  Duration failover_timeout = 180s;
  int parallel_syncs = 1;
  Duration reboot_down_after{};     // 0: a primary that restarts and loads is never down for it
  bool is_down_if_refused = true;   // down at once if its machine refuses connections
  Address preferred_primary{};      // gets the role back when it is in step; port 0: none
  bool has_strict_history = false;  // rather no primary than one that never followed the last
  std::string notification_script{}, client_reconfig_script{};
  std::string auth_user{}, auth_pass{};
  std::map<std::string, std::string> renamed_commands{};  // upper case → what the servers call it
  // Such a timeout holds also when the primary's machine has vanished.
  bool has_own_timeout() const { return is_default_chosen || down_after != kDownAfter; }
  bool operator==(const GroupSettings&) const = default;
};

struct KnownSentinel {
  Address address;
  std::string run_id;
  bool operator==(const KnownSentinel&) const = default;
};

struct GroupConfiguration {
  GroupSettings settings;
  Address primary;
  Epoch config_epoch{};  // in which this primary was chosen
  Epoch vote_epoch{};    // in which this Sentinel last voted
  Duration lease{};      // for which it may be bound to a primary
  std::vector<Address> replicas{};
  std::vector<KnownSentinel> sentinels{};
  bool operator==(const GroupConfiguration&) const = default;
};

struct Configuration {
  std::string run_id;
  Epoch current_epoch{};
  Address announced{};  // empty or 0: what the links and the listening port say
  bool resolves_hostnames = false, announces_hostnames = false;
  bool denies_scripts_reconfig = true;
  std::string user{}, password{};  // for other Sentinels
  std::string password_file{};     // if it is set, the driver reads `password` from it
  std::vector<GroupConfiguration> groups{};
  bool operator==(const Configuration&) const = default;
};

}  // namespace banyan::sentinel
