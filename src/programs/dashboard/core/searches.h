// Searches: look for keys whose names match a pattern, and keep what they have found so far.
//
// Invariants   At most kSearchesMax searches are kept. Each holds at most kNamesMax names, with a
//              total of kBytesMax. A search stops if no client asks for its results for
//              kForgetTime.
// Threads      The event loop's thread.
// Failure      Search::walk->error says what could not be scanned.
#pragma once

#include <list>
#include <set>

#include "programs/dashboard/core/key_walks.h"

namespace banyan::dashboard {

struct Search {
  std::uint64_t number;
  Instant asked;  // when a client last asked for the results
  std::set<std::string> names = {};
  std::size_t bytes = 0;  // the total size of `names`
  std::shared_ptr<KeyWalks::Walk> walk = {};
};

class Searches {
 public:
  static constexpr std::size_t kSearchesMax = 20, kNamesMax = 1000, kBytesMax = 1 << 20;
  static constexpr Duration kForgetTime = 30s;

  Searches(Loop& loop, KeyWalks& walks) : loop_(loop), walks_(walks) {}

  // Returns the number of the new search.
  std::uint64_t start(std::string pattern, std::int64_t database);
  const Search* find(std::uint64_t number);  // null if the search is no longer kept
  void stop(std::uint64_t number);

 private:
  void on_names(Search& search, const std::vector<resp::Value>& names) const;

  Loop& loop_;
  KeyWalks& walks_;
  std::uint64_t last_number_ = 0;
  std::list<Search> searches_;  // the oldest first
};

}  // namespace banyan::dashboard
