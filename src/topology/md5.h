// MD5, for compatibility with the key placement of other programs. It is not used for security.
//
// Threads   A pure function.
#pragma once

#include <array>
#include <cstdint>

#include "base/bytes.h"

namespace banyan::topology {

// The digest as four words, each little-endian: word i has the bytes 4i to 4i + 3.
std::array<std::uint32_t, 4> md5(Bytes text);

}  // namespace banyan::topology
