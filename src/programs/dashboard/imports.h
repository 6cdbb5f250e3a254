// Imports: reads a deployment from the configuration files of Twemproxy or Codis.
//
//   nutcracker.yml   Twemproxy's: the servers of all its pools
//   anything else    a dump of Codis's configuration, in JSON: groups, Sentinels, and which group
//                    has each slot
//
// Threads   Pure functions.
// Failure   The error tells the user what is wrong with the file.
#pragma once

#include <string>
#include <vector>

#include "client/router.h"

namespace banyan::dashboard {

struct Import {
  client::Deployment servers = {};
  // Each slot's index into the origins; empty without slots.
  std::vector<std::uint32_t> owners = {};
};

// `name` is the name of the file.
Result<Import> read_import(Bytes name, Bytes text);

}  // namespace banyan::dashboard
