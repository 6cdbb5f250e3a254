// The graphs of one database as a snapshot carries them, in auxiliary fields after the keys.
//
// Layout    A field has the names of the index and of the vector field (base/packing.h), followed
//           by a piece of the graph (data/vectors/saved_graph.h).
// Threads   None.
// Failure   None. A field that cannot be read is left out.
#pragma once

#include <map>

#include "data/vectors/graph.h"

namespace banyan::search {

class SavedGraphs {
 public:
  void add(Bytes saved_field);
  // Returns null if there is no such graph.
  std::shared_ptr<vectors::SavedGraph> find(Bytes index, Bytes field) const;

 private:
  std::map<std::pair<std::string, std::string>, std::shared_ptr<vectors::SavedGraph>> graphs_;
};

}  // namespace banyan::search
