// The systemd services of a deployment on plain machines. They are instances of the package's
// units.
//
// Threads   None; pure functions.
#pragma once

#include "deploy/members.h"

namespace banyan::deploy {

struct Service {
  enum class Kind : std::uint8_t { server, sentinel, proxy, backup };
  Kind kind;
  std::string host, instance;

  std::string unit() const;  // "banyan-sentinel@26379"
  std::string stem() const;  // of its files in /etc/banyan: "sentinel@26379"
};

Service service_of(const Member& member);
// The proxies, and the backup program.
std::vector<Service> other_services(const Description& description);
// The addresses through which a client finds the deployment.
std::vector<std::string> seeds_of(const Description& description);

}  // namespace banyan::deploy
