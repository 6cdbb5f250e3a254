// StringParts: reads one RDB string in parts, as its bytes arrive, whether it is compressed or not.
//
// Threads   None.
// Failure   As RdbReader. After need_more, the call can be repeated from the same position.
#pragma once

#include <cstdint>
#include <string>

#include "data/persist/rdb_reader.h"

namespace banyan::persist {

class StringParts {
 public:
  static constexpr std::size_t kPartBytes = 64UL * 1024;

  // Returns the size of the text, which so far is only a claim.
  Result<std::uint64_t> begin(RdbReader& reader);
  bool at_end() const { return text_left_ == 0; }
  // Returns up to about kPartBytes, which stay valid until the next call. A shorter string comes as
  // one part. Requires: not at_end().
  Result<Bytes> next(RdbReader& reader);

 private:
  Result<Bytes> unpack_some(RdbReader& reader);

  RdbReader::StringHead::Form form_ = RdbReader::StringHead::Form::plain;
  std::uint64_t stored_left_ = 0, text_left_ = 0;
  std::string text_;  // the last part, unless it was a view
  std::string packed_;
};

}  // namespace banyan::persist
