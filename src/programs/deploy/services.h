// The systemd services of a deployment on plain machines. They are instances of the package's
// units.
//
// Threads   None; pure functions.
#pragma once

#include "deploy/configuration.h"

namespace banyan::deploy {

struct Service {
  enum class Kind : std::uint8_t { server, sentinel, proxy, backup };
  Kind kind;
  std::string host, instance;

  std::string unit() const;  // "banyan-sentinel@26379"
  std::string stem() const;  // of its files in /etc/banyan: "sentinel@26379"
};

// Where a machine has the files of a deployment.
struct Layout {
  std::string local_folder =
      {};  // with --local; otherwise the files are where the package has them

  std::string settings() const;
  std::string password_file(const Description& description) const;
  Paths paths_of(const Description& description, const Member& member) const;
  Options options_of(const Description& description, const Service& service) const;
};

Service service_of(const Member& member);
// The proxies, and the backup program.
std::vector<Service> other_services(const Description& description);
// The addresses through which a client finds the deployment.
std::vector<std::string> seeds_of(const Description& description);

}  // namespace banyan::deploy
