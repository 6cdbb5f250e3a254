// `banyan deploy render`: writes a folder for each machine.
//
//   HOST/files/     what belongs into /etc/banyan
//   HOST/units      the systemd units to enable, one in each line
//   HOST/install    the script that does both
//
// Threads   None.
// Failure   The error names the file that could not be written.
#pragma once

#include "programs/deploy/sources.h"

namespace banyan::deploy {

Result<> render(Files& files, const Sources& sources, const CommandLine& told);

}  // namespace banyan::deploy
