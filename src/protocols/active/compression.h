// What a site sends may be compressed (active-compression).
//
// Format    The number 2, with which no other message begins; the length; the message packed by
//           liblzf.
// Threads   None; pure functions.
// Failure   A damaged message becomes an empty one, which no reader accepts.
#pragma once

#include <string>

namespace banyan::active {

std::string compressed(std::string message);  // or as it is, if that is no longer
std::string uncompressed(std::string message);

}  // namespace banyan::active
