// PackedRows: a queue of finished rows, which take little memory and are freed quickly.
//
// Layout    A row is the number of its cells, followed by the packed values (base/packing.h).
// Threads   None.
#pragma once

#include <list>

#include "search/rows/value.h"

namespace banyan::search {

void unpack_row(Unpacker& in, Row& row);
void pack_row(std::string& out, const Row& row);

class PackedRows {
 public:
  void push(const Row& row);
  // Requires: size() is not 0.
  void pop(Row& row);
  // Appends all rows, and leaves the queue empty.
  void move_to(std::string& out);

  std::size_t size() const { return size_; }
  std::size_t memory_bytes() const { return bytes_; }

 private:
  std::list<std::string> chunks_;
  std::size_t read_ = 0;  // of the first chunk
  std::size_t size_ = 0, bytes_ = 0;
};

struct Found {
  std::uint64_t total = 0;
  PackedRows rows = {};
  std::vector<tree::Tree> profiles = {};  // for FT.PROFILE, one of each shard
  double milliseconds = 0;
};

}  // namespace banyan::search
