// What other calls need to know about transaction().
//
// Threads   Any.
#pragma once

#include "library/core.h"

namespace banyan::v1::detail {

// Whether the calling thread is inside transaction() of this client. WATCH does not protect a value
// that was already out of date when it was read, so such a thread must read from the primary.
bool is_in_transaction(const Core& core);

}  // namespace banyan::v1::detail
