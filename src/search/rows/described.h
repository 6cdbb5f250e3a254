// Described: one row of the reference of the search commands. The tables from which the parsers
// take their options, functions and reducers have these texts, and docs/reference/search.md is made
// of them.
//
// Threads   None; a value.
#pragma once

#include <vector>

#include "base/bytes.h"

namespace banyan::search {

struct Described {
  Bytes name, arguments, summary;
};

template <class Table>
std::vector<Described> describe(const Table& table) {
  std::vector<Described> all;
  for (const auto& each : table) all.push_back({each.name, each.arguments, each.summary});
  return all;
}

}  // namespace banyan::search
