// Takes a text apart at a separator, one piece after the other.
//
// Threads   A pure function.
#pragma once

#include "base/bytes.h"

namespace banyan {

// Returns what stands before the mark, or all of `text`. Both are removed from `text`.
inline Bytes take_until(Bytes& text, char mark) {
  const std::size_t end = text.find(mark);
  const Bytes part = text.substr(0, end);
  text = end == Bytes::npos ? Bytes() : text.substr(end + 1);
  return part;
}

}  // namespace banyan
