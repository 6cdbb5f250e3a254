// RegularExpression: an extended POSIX expression over bytes, as ARGREP takes it. RE2 runs it, in a
// time that is linear in the text.
//
// Threads   None.
// Failure   compile() fails with the text that Redis has for the same mistake.
#pragma once

#include <memory>

#include "base/bytes.h"
#include "base/result.h"

namespace re2 {
class RE2;
}

namespace banyan::arrays {

class RegularExpression {
 public:
  static Result<RegularExpression> compile(Bytes pattern, bool ignores_case);
  bool is_found_in(Bytes text) const;

 private:
  std::shared_ptr<const re2::RE2> compiled_;
};

}  // namespace banyan::arrays
