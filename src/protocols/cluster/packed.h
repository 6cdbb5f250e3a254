// Packed messages: most of a ping is a header of 2256 bytes, and most of that is zeros. Banyan
// servers that have announced support for it to each other (Header::unpacks) compress their
// messages.
//
//   0 "BYmz"  4 length  8 length unpacked  12 the message, in the format of liblzf
//
// Invariants   unpack(pack(frame)) == frame.
// Threads      None.
// Failure      Any input gives a frame of at most kUnpackedMax bytes, or an error.
#pragma once

#include "base/bytes.h"
#include "base/result.h"

namespace banyan::cluster {

inline constexpr Bytes kPackedSignature = "BYmz";
inline constexpr std::size_t kPackedHeaderBytes = 12;
inline constexpr std::size_t kUnpackedMax = 64 * 1024;

// Returns the frame itself if packing does not make it shorter, or if it is longer than
// kUnpackedMax.
std::string pack(std::string frame);
Result<std::string> unpack(Bytes packed);

}  // namespace banyan::cluster
