// Reads one YAML document into a Tree, whatever encoding and line ends an editor has given it.
//
// Invariants   No map of the result has a key twice, and the result is a map.
// Threads      A pure function.
// Failure      The error names the line. Anchors, aliases and tags are refused: a description is
//              short, and an ACL rule such as &* would be taken for one if it lacked its quotes.
#pragma once

#include "deploy/tree.h"

namespace banyan::deploy {

Result<Tree> read_yaml(Bytes bytes);

}  // namespace banyan::deploy
