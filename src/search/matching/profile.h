// The profile of a query on one server, with the names that Redis gives to its parts. All times are
// in milliseconds.
//
// Threads   None; pure functions.
#pragma once

#include "search/matching/observed.h"

namespace banyan::search {

// These two return the tree of the matchers. A limited one only counts the words of patterns.
tree::Tree profile_of(Observed& whole, bool is_limited);
tree::Tree profile_of_nearest(Duration time, std::uint64_t found);

struct BranchProfile {
  tree::Tree matchers;
  Duration time;
  std::uint64_t matches;
};
struct Profile {
  Duration parsing{}, planning{}, reading{};
  std::uint64_t rows = 0;
  std::vector<BranchProfile> branches = {};

  tree::Tree as_tree() const;
};

}  // namespace banyan::search
