// Arguments: reads the words of a search command from left to right.
//
// Threads   None.
// Failure   An error names the option whose argument is missing or wrong.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace banyan::search {

using Words = std::vector<std::string>;

inline std::vector<Bytes> views_of(const Words& words) { return {words.begin(), words.end()}; }

// For errors whose exact text libraries test for, and which therefore have no code such as ERR.
inline std::unexpected<Error> fail_as_redis(std::string text) {
  return fail(Errc::custom, std::move(text));
}
// For an option that RediSearch has and Banyan lacks.
std::unexpected<Error> unsupported(Bytes what);

class Arguments {
 public:
  explicit Arguments(std::span<const Bytes> words) : rest_(words) {}

  bool is_at_end() const { return rest_.empty(); }
  // Passes over the next word if it is this token, in any case.
  bool take(Bytes token);
  // The same for any of several tokens. Returns the one that was found.
  std::optional<Bytes> take_any(std::initializer_list<Bytes> tokens);
  // Returns an error for the next word, which is no known option.
  std::unexpected<Error> unknown() const;

  // These read the argument of the last token.
  Result<Bytes> text();
  Result<std::int64_t> integer(std::int64_t least, std::int64_t most);
  Result<double> real(double least, double most);
  Result<std::span<const Bytes>> list();  // a count, followed by so many words

 private:
  std::span<const Bytes> rest_;
  Bytes option_ = "the command";
};

}  // namespace banyan::search
