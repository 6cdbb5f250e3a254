// LongAux: an auxiliary field of an RDB file whose value is too long to be made at once.
//
// How it works The length of a string stands before it. So the first 32 MB of the value are made
//              twice, in pieces: once to count their bytes, and once to write them. Each further
//              piece is a field of its own under another key, so that a reader never has to hold
//              the whole value. Nothing is compressed.
// Threads      None.
#pragma once

#include <cstdint>
#include <string>

#include "base/bytes.h"

namespace banyan::persist {

// The state of an active site.
inline constexpr Bytes kAuxSite = "active-site", kAuxSiteContinued = "active-site-continued";

class LongAux {
 public:
  LongAux(Bytes key, Bytes further_key) : key_(key), further_key_(further_key) {}
  virtual ~LongAux() = default;

  // Does a piece of the work, which may append to `out`. False when the field is complete.
  bool append_some(std::string& out);

 protected:
  // Appends the next piece of the value. False with the last one.
  virtual bool append_piece(std::string& out) = 0;
  virtual void rewind() = 0;  // the next piece is the first one again

 private:
  const std::string key_, further_key_;
  bool is_counted_ = false;
  std::uint64_t bytes_left_ = 0;  // counted, and not written
};

}  // namespace banyan::persist
