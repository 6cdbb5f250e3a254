// HomeMoves: the homes that operators have named with ACTIVE HOME. Sites tell each other of them,
// and of two moves of one pattern the later one counts.
//
// Threads   None; a value.
#pragma once

#include <compare>
#include <map>
#include <string>

#include "protocols/active/journal/progress.h"

namespace banyan::active {

struct HomeMoves {
  struct Move {
    Time time = 0;
    std::string site;  // empty: the keys have no home any more
    friend auto operator<=>(const Move&, const Move&) = default;
  };
  std::map<std::string, Move> by_pattern;

  // True if that has changed something.
  bool add(const HomeMoves& other);

  friend bool operator==(const HomeMoves&, const HomeMoves&) = default;
  // They stand at the end of a message or a snapshot, where earlier versions neither write nor
  // read.
  void pack(Packer& out) const;
  static HomeMoves unpack(Unpacker& in);
};

}  // namespace banyan::active
