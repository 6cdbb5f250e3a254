// Pattern: the regular expression of a filter. RE2 runs it, in a time that is linear in the text.
//
// Threads   None.
// Failure   compile() refuses an expression that is invalid, too long, or needs too much memory.
#pragma once

#include "base/bytes.h"
#include "base/result.h"

namespace re2 {
class RE2;
}

namespace banyan::json_path {

inline constexpr std::size_t kPatternBytesMax = 4096;

class Pattern {
 public:
  // These take the spelling of a string (data/documents/spelling.h).
  static Result<Pattern> compile(Bytes spelling);
  bool is_found_in(Bytes spelling) const;
  bool matches_all_of(Bytes spelling) const;

  // The size of the compiled program.
  std::size_t size() const;
  // About how many states a search may have to follow for each byte of text.
  std::size_t states() const { return states_; }

 private:
  std::shared_ptr<const re2::RE2> compiled_;
  std::size_t states_ = 0;
};

}  // namespace banyan::json_path
