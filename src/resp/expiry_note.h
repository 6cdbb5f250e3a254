// How the note begins with which an active site logs an expiry (protocols/active/expiry.h). It is
// the argument of a PING in front of the deletion.
#pragma once

#include "base/bytes.h"

namespace banyan::resp {

inline constexpr Bytes kExpiryNotePrefix = "active:b";

}  // namespace banyan::resp
