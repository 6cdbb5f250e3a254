// HomeMoves: the homes that operators have set with ACTIVE HOME. Sites send them to each other, and
// of two moves of one pattern the later one wins.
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
    std::string site;  // empty if the keys no longer have a home
    friend auto operator<=>(const Move&, const Move&) = default;
  };
  std::map<std::string, Move> by_pattern;

  // Merges `other` into this object. Returns true if anything has changed.
  bool add(const HomeMoves& other);

  friend bool operator==(const HomeMoves&, const HomeMoves&) = default;
  // The moves are stored at the end of a message or snapshot, where earlier versions neither write
  // nor read anything.
  void pack(Packer& out) const;
  static HomeMoves unpack(Unpacker& in);
};

}  // namespace banyan::active
