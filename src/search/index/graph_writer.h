// GraphWriter: makes the fields in which a snapshot carries the graphs (saved_graphs.h).
//
// Threads   One at a time. It takes the mutex of the indexes itself.
#pragma once

#include "search/index/indexes.h"

namespace banyan::search {

// The indexes may change between two calls.
class GraphWriter {
 public:
  // Returns an empty string after the last field.
  std::string next_field(const Indexes& indexes);

 private:
  std::string index_;  // the present one, or the first that may follow
  std::size_t field_ = 0;
  vectors::Graph::Saving saving_;
};

}  // namespace banyan::search
