// Hello: the message by which Sentinels find each other and agree on the primary of a group.
//
//   ip,port,runid,current_epoch,master_name,master_ip,master_port,master_config_epoch
//
// Threads   None; values.
#pragma once

#include "protocols/sentinel/types.h"

namespace banyan::sentinel {

inline constexpr char kHelloChannel[] = "__sentinel__:hello";
// A Banyan server publishes this when its role has changed or its link has come up, so that
// Sentinels ask it at once. Other Sentinels ignore it, because it is no valid hello.
inline constexpr char kRoleChanged[] = "role";

struct Hello {
  Address sentinel;
  std::string run_id;
  Epoch current_epoch{};
  std::string group;
  Address primary;
  Epoch config_epoch{};
  bool operator==(const Hello&) const = default;
};

std::string write_hello(const Hello& hello);
// Appends a ninth part, which proves that the sender knows `password`.
std::string sign_hello(const std::string& text, Sign sign, Bytes password);
// nullopt: not eight parts, or an invalid one.
std::optional<Hello> parse_hello(Bytes text);
// The same for a signed hello; nullopt also if it was signed with another password.
std::optional<Hello> parse_signed_hello(Bytes text, Sign sign, Bytes password);

}  // namespace banyan::sentinel
