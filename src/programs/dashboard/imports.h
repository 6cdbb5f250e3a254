// Imports: a deployment from the files of what it was operated with.
//
//   nutcracker.yml   Twemproxy's: the servers of all its pools
//   anything else    a dump of Codis's configuration, in JSON: groups, Sentinels, and which group
//                    has each slot
//
// Threads   Pure functions.
// Failure   What is wrong with the file, for the user.
#pragma once

#include <string>
#include <vector>

#include "client/router.h"

namespace banyan::dashboard {

struct Import {
  client::Deployment servers = {};
  std::vector<std::uint32_t> owners = {};  // by slot, numbers of origins; empty: there are no slots
};

// `name`: of the file.
Result<Import> read_import(Bytes name, Bytes text);

}  // namespace banyan::dashboard
