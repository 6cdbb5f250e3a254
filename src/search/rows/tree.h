// Trees: nested replies in packed form, which fit into a cell of a row and can thus pass from a
// shard to its coordinator. They are written in the client's protocol only at the end.
//
// Layout    A node is a letter for its kind, followed by its value or by the number of its children
//           (base/packing.h).
// Threads   None; pure functions.
// Failure   A damaged node is written as a null.
#pragma once

#include <string>
#include <vector>

#include "resp/reply_writer.h"

namespace banyan::search::tree {

using Tree = std::string;

Tree null();
Tree text(Bytes value);
Tree integer(std::uint64_t value);
Tree real(double value);
Tree list(const std::vector<Tree>& items);

struct Member {
  Bytes name;
  Tree value;
};
Tree map(const std::vector<Member>& members);
// Returns the beginning of a list or a map, to which the caller appends the children.
Tree begin_list(std::size_t items);
Tree begin_map(std::size_t pairs);

// A line of an explanation, with those that explain it.
inline Tree reason(Bytes line, const std::vector<Tree>& parts) {
  return parts.empty() ? text(line) : list({text(line), list(parts)});
}

void write(resp::ReplyWriter& reply, Bytes packed);

}  // namespace banyan::search::tree
