// HomeMoves: the homes that operators have set with ACTIVE HOME. Sites send them to each other, and
// of two moves of one pattern the later one wins.
//
// Threads   None; a value.
#pragma once

#include "protocols/active/journal/progress.h"

namespace banyan::active {

struct HomeMoves {
  struct Move {
    Time time = 0;
    std::string site;  // empty if the keys no longer have a home
    friend auto operator<=>(const Move&, const Move&) = default;
    void pack(Packer& out) const { out.add(time, site); }
    static Move unpack(Unpacker& in) { return {in.number(UINT64_MAX / 2), std::string(in.text())}; }
  };
  std::map<std::string, Move> by_pattern;

  // Merges `other` into this object. Returns true if anything has changed.
  bool add(const HomeMoves& other) {
    bool has_changed = false;
    for (const auto& [pattern, move] : other.by_pattern) {
      Move& ours = by_pattern[pattern];
      has_changed = has_changed || ours < move;
      ours = std::max(ours, move);
    }
    return has_changed;
  }

  friend bool operator==(const HomeMoves&, const HomeMoves&) = default;
  // A report that is not complete and a snapshot of Banyan 0.1 end before the moves.
  void pack(Packer& out) const { out.add(by_pattern); }
  static HomeMoves unpack(Unpacker& in) {
    if (in.is_at_end()) return {};
    const HomeMoves moves{unpack_map(in, Move::unpack)};
    return in.is_good() ? moves : HomeMoves();
  }
};

}  // namespace banyan::active
