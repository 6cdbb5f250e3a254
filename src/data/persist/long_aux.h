// LongAux: an auxiliary field of an RDB file whose value is too long to be made at once.
//
// How it works The length of a string stands before it. So the value is made twice, in pieces: once
//              to count its bytes, and once to write them. It is not compressed.
// Threads      None.
#pragma once

#include <cstdint>
#include <string>

#include "base/bytes.h"

namespace banyan::persist {

class LongAux {
 public:
  explicit LongAux(Bytes key) : key_(key) {}
  virtual ~LongAux() = default;

  // Does a piece of the work, which may append to `out`. False when the field is complete.
  bool append_some(std::string& out);

 protected:
  // Appends the next piece of the value. False with the last one; the next call then begins again.
  virtual bool append_piece(std::string& out) = 0;

 private:
  const std::string key_;
  bool is_counted_ = false;
  std::uint64_t bytes_left_ = 0;  // counted, and not written
};

}  // namespace banyan::persist
