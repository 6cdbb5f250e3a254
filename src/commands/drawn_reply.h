// A reply of elements that are drawn at random, each perhaps many times: a few bytes of request can
// ask for more than the memory holds.
//
// Threads   None.
#pragma once

#include "commands/call.h"

namespace banyan::commands {

// Calls draw() `count` times; each call writes an element. Refuses what would take more than
// kDrawnBytesMax, and stops when the client is over its own limit: nothing is sent to it any more.
inline constexpr std::size_t kDrawnBytesMax = std::size_t{1} << 30;

template <class Draw>
Result<> reply_drawn(Call& call, std::uint64_t count, const Draw& draw) {
  const resp::Output& output = call.reply.output();
  const std::size_t before = output.size();
  for (; count > 0 && !output.is_cut(); --count) {
    draw();
    if (!output.is_cut() && output.size() - before > kDrawnBytesMax)
      return fail(Errc::out_of_range);
  }
  return {};
}

// Asked before anything is drawn.
inline Result<> check_drawn_count(std::uint64_t count) {
  constexpr std::size_t kElementBytesMin = 6;  // "$0", an empty text, and its line ends
  if (count > kDrawnBytesMax / kElementBytesMin) return fail(Errc::out_of_range);
  return {};
}

}  // namespace banyan::commands
