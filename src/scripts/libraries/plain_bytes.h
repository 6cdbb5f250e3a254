// Returns the number of bytes in front of the first special byte.
#pragma once

#include "base/bytes.h"

namespace banyan::scripts {

template <class IsSpecial>
std::size_t count_plain_bytes(Bytes text, IsSpecial is_special) {
  constexpr std::size_t kStep = 16;  // the compiler vectorises a loop of this size
  std::size_t at = 0;
  for (; text.size() - at >= kStep; at += kStep) {
    unsigned char found = 0;
    for (std::size_t i = 0; i < kStep; ++i)
      found =
          static_cast<unsigned char>(found | is_special(static_cast<unsigned char>(text[at + i])));
    if (found != 0) break;
  }
  while (at < text.size() && !is_special(static_cast<unsigned char>(text[at]))) ++at;
  return at;
}

}  // namespace banyan::scripts
