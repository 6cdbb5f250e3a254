// Gives words that sound alike the same code, by the rules of Double Metaphone (L. Philips, C/C++
// Users Journal, 2000). As in Redis, only the primary code is used.
//
// Threads   None; a pure function.
#pragma once

#include <string>

#include "base/bytes.h"

namespace banyan::search {

// Codes share the dictionary of the stems, from which this first byte keeps them apart.
inline constexpr char kSoundMark = '\1';

// The word must be folded. The result is empty if it is too short or has no sound.
std::string sound_of(Bytes word);

}  // namespace banyan::search
