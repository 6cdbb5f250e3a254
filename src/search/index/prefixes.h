// Prefixes: finds the indexes that cover a key, in a time that does not depend on their number.
//
// How it works  The prefixes form a radix tree. An index is entered only under those of its
//               prefixes that do not begin with another one, so it is found at most once.
// Threads       None. Any number of threads may search while none changes the tree.
#pragma once

#include "search/index/index.h"

namespace banyan::search {

class Prefixes {
 public:
  void add(Index& index);
  void remove(const Index& index);

  // The order is the same for each call with this key, until the tree changes.
  template <class Visit>
  void for_each(Bytes key, const Visit& visit) const {
    for (const Node* node = &root_; key.starts_with(node->label);) {
      key.remove_prefix(node->label.size());
      for (Index* const index : node->indexes) visit(*index);
      const std::size_t child = key.empty() ? Bytes::npos : node->first_bytes.find(key[0]);
      if (child == Bytes::npos) return;
      node = &node->children[child];
    }
  }

 private:
  struct Node {
    std::string label = {};
    std::string first_bytes = {};  // of the children's labels
    std::vector<Node> children = {};
    std::vector<Index*> indexes = {};
  };
  Node& open(Bytes prefix);

  Node root_;
};

}  // namespace banyan::search
