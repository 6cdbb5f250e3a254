// SetAside: writes the values that a site gives up (protocols/active/copies/replay.h) to a file of
// dropped writes.
//
// Threads   The main worker's thread, inside the gate. save() blocks on the disk, because the
//           values must be safe before the log replaces them.
// Failure   Values that cannot be written stay in memory, and save() tries again. A node without
//           persistence logs their loss instead.
#pragma once

#include "node/node.h"

namespace banyan::node {

class SetAside {
 public:
  explicit SetAside(Node& node) : node_(node) {}

  void add(unsigned database, Bytes commands);
  void save();
  const std::string& error() const { return error_; }  // empty unless values are waiting

 private:
  Result<> append();

  Node& node_;
  std::string unsaved_, error_;
  std::uint64_t unsaved_count_ = 0;
  std::string name_;  // the file, which continues as long as further values follow closely
  Instant saved_at_{};
};

}  // namespace banyan::node
