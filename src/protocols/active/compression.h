// Compresses the messages that a site sends (active-compression).
//
// Format    A compressed message consists of the number 2, with which no other message begins, the
//           original length, and the message compressed by liblzf.
// Threads   None; pure functions.
// Failure   A damaged message becomes an empty one, which no reader accepts.
#pragma once

#include <string>

namespace banyan::active {

// Returns the message unchanged if compression would not make it shorter.
std::string compressed(std::string message);
std::string uncompressed(std::string message);

}  // namespace banyan::active
