// `banyan deploy apply` and `restart`: takes the steps of the core until the servers are as
// described, and says what it does.
//
// Threads   The main thread waits, while a second one runs the loop.
// Failure   It gives up if no new step has come for --timeout seconds, and sooner if an order keeps
//           failing or a person has to act. Running it again continues from there.
#pragma once

#include "net/kernel_env.h"
#include "programs/deploy/sources.h"

namespace banyan::deploy {

Result<> roll_out(net::KernelEnv& env, const Sources& sources, const CommandLine& told);

}  // namespace banyan::deploy
