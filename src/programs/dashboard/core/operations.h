// The dashboard is built on src/operations, and uses its names without their namespace.
//
// Threads   None.
#pragma once

namespace banyan::operations {}

namespace banyan::dashboard {

using namespace operations;

}  // namespace banyan::dashboard
