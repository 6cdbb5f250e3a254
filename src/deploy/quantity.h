// Amounts as Kubernetes writes them.
//
// Threads   None; a pure function.
#pragma once

#include <optional>

#include "base/bytes.h"

namespace banyan::deploy {

// Returns the number that a text such as 1.5Gi, 500m, 2G or 1e9 stands for.
std::optional<double> parse_quantity(Bytes text);

}  // namespace banyan::deploy
