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
#include "search/rows/described.h"

namespace banyan::search {

using Words = std::vector<std::string>;

inline std::vector<Bytes> views_of(const Words& words) { return {words.begin(), words.end()}; }

// For errors whose exact text libraries test for, and which therefore have no code such as ERR.
inline std::unexpected<Error> fail_as_redis(std::string text) {
  return fail(Errc::custom, std::move(text));
}
// The same with one of the codes that Redis 8.8 puts first, such as SEARCH_SYNTAX.
inline std::unexpected<Error> fail_with_code(Bytes code, Bytes text) {
  return fail_as_redis("SEARCH_" + std::string(code) + ' ' + std::string(text));
}
// For an option that RediSearch has and Banyan lacks.
std::unexpected<Error> unsupported(Bytes what);

class Arguments {
 public:
  // `owner` is what errors name until an option has been read.
  explicit Arguments(std::span<const Bytes> words, Bytes owner = "the command")
      : rest_(words), option_(owner) {}

  bool is_at_end() const { return rest_.empty(); }
  std::span<const Bytes> rest() const { return rest_; }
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
  Bytes option_;
};

// One row of a parser's table. `parse` reads the words that follow the name.
template <class Target>
struct Option {
  Bytes name, arguments, summary;
  Result<> (*parse)(Target& target, Arguments& words) = nullptr;  // null if it needs no action
};

// Returns false if the next word is none of these options.
template <class Target, std::size_t kSize>
Result<bool> parse_option(const Option<Target> (&table)[kSize], Target& target,
                          Arguments& arguments) {
  for (const Option<Target>& option : table) {
    if (!arguments.take(option.name)) continue;
    if (option.parse != nullptr) TRY_DO(option.parse(target, arguments));
    return true;
  }
  return false;
}

// The same, but any other word is an error.
template <class Target, std::size_t kSize>
Result<> require_option(const Option<Target> (&table)[kSize], Target& target,
                        Arguments& arguments) {
  TRY(const bool is_known, parse_option(table, target, arguments));
  return is_known ? Result<>() : arguments.unknown();
}

// Functions for Option::parse, which set a member of the target.
template <auto kMember, bool kValue = true, class Target>
Result<> set_flag(Target& target, Arguments&) {
  return target.*kMember = kValue, Result<>();
}
template <auto kMember, class Target>
Result<> set_text(Target& target, Arguments& arguments) {
  TRY(target.*kMember, arguments.text());
  return {};
}
template <auto kMember, std::int64_t kLeast, std::int64_t kMost, class Target>
Result<> set_integer(Target& target, Arguments& arguments) {
  TRY(const std::int64_t number, arguments.integer(kLeast, kMost));
  target.*kMember = static_cast<std::remove_reference_t<decltype(target.*kMember)>>(number);
  return {};
}

}  // namespace banyan::search
