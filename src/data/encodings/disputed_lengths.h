// The three sizes of a listpack entry for which servers disagree about its back length
// (listpack_entry.h).
//
// Vocabulary   An entry is *disputed* if its head and data have 2^14 - 1, 2^21 - 1 or 2^28 - 1
//              bytes. Its *long* back length begins with a zero byte. Some releases of Redis 8.8,
//              Redis 8.10 and Valkey 9.1 write and read only the *short* one, without that byte.
// Invariants   A listpack in memory has only long back lengths. Only streams save a disputed entry
//              in a listpack, because all other types have a saved form that every server reads.
// Threads      None; pure functions.
#pragma once

#include <string>

#include "data/encodings/listpack.h"

namespace banyan::encodings {

// Whether the entry of this text is disputed.
inline bool is_disputed(Bytes text) {
  return text.size() == 16'378 || text.size() == 2'097'146 || text.size() == 268'435'450;
}

bool has_disputed_entry(ListpackView pack);

// Validates a listpack from outside, which may have back lengths of either form. If it has short
// ones, `bytes` then shows a copy with long ones, which lies in `room`. They may lie there before.
[[nodiscard]] bool accept_listpack(Bytes& bytes, std::string& room);

}  // namespace banyan::encodings
