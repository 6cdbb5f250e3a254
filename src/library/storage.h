// Storage: the raw bytes of replies, and the nodes through which a program reads them.
//
// Threads   Any, once it is built.
// Failure   build() returns false if the bytes are not a valid reply, or are nested too deeply.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "library/settings.h"

namespace banyan::library {

using v1::detail::Node;

struct Storage {
  std::string bytes;
  Node root;
  std::vector<std::unique_ptr<Node[]>> lists;

  // Parses the first reply of `rest` into `out`, and removes it from `rest`. Both refer to `bytes`.
  bool build(Bytes& rest, Node& out, int depth = 0);
};

v1::Error to_error(const client::Failure& failure);
v1::Error to_error(const Node& reply);

}  // namespace banyan::library
