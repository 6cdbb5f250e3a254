#include "commands/arrays/regular_expression.h"

#include <fmt/core.h>
#include <re2/re2.h>

#include <string>

namespace banyan::arrays {
namespace {

std::unexpected<Error> invalid_expression(Bytes why) {
  return fail(fmt::format("invalid regular expression: {}", why));
}

// Copies the bracket expression with which `rest` begins. In POSIX, a backslash is an ordinary
// character there, and so is a closing bracket at the beginning.
void translate_brackets(Bytes& rest, std::string& out) {
  std::size_t end = rest.starts_with("[^") ? 2 : 1;
  if (rest.substr(end).starts_with(']')) ++end;
  while (end < rest.size() && rest[end] != ']') {
    const std::size_t class_end =
        rest.substr(end).starts_with("[:") ? rest.find(":]", end + 2) : Bytes::npos;
    end = class_end == Bytes::npos ? end + 1 : class_end + 2;
  }
  const Bytes brackets = rest.substr(0, end + 1);
  for (const char each : brackets) out.append(each == '\\' ? 2 : 1, each);
  rest.remove_prefix(brackets.size());
}

// Returns the expression in the syntax of RE2.
Result<std::string> translate_expression(Bytes rest) {
  std::string out;
  int groups = 0, closed = 0, highest_reference = -1;
  for (bool begins_branch = true; !rest.empty();) {
    if (rest[0] == '[') {
      translate_brackets(rest, out);
      begins_branch = false;
      continue;
    }
    const Bytes token = rest.substr(0, rest[0] == '\\' ? 2 : 1);
    rest.remove_prefix(token.size());
    if (token == "(") ++groups;
    // Redis lets an operator repeat the empty text. "(?" begins options in both syntaxes.
    if (begins_branch && (token == "*" || token == "+" || (token == "?" && !out.ends_with('('))))
      out += "(?:)";
    begins_branch = token == "(" || token == "|";
    if (token.size() == 2 && token[1] >= '0' && token[1] <= '9')
      highest_reference = std::max(highest_reference, token[1] - '0');
    if (token == "\\<" || token == "\\>") {
      out += "\\b";
    } else if (token == ")") {  // an ordinary character if no group is open
      out += closed < groups ? ")" : "\\)";
      closed = std::min(closed + 1, groups);
    } else if (token == "{" && rest.starts_with(',')) {
      out += "{0";
    } else {
      out += token;
    }
  }
  if (highest_reference > groups) return invalid_expression("Invalid back reference");
  if (highest_reference >= 0) return fail("regular expression backreferences are not supported");
  return out;
}

Bytes reason_of(const RE2& refused) {
  const RE2::ErrorCode code = refused.error_code();
  if (code == RE2::ErrorMissingBracket) return "Missing ']'";
  if (code == RE2::ErrorMissingParen) return "Missing ')'";
  if (code == RE2::ErrorTrailingBackslash) return "Trailing backslash";
  if (code == RE2::ErrorRepeatSize) return "Invalid contents of {}";
  if (code == RE2::ErrorPatternTooLarge) return "Out of memory";
  if (code == RE2::ErrorRepeatOp || code == RE2::ErrorRepeatArgument)
    return "Invalid use of repetition operators";
  if (code == RE2::ErrorBadCharRange)
    return refused.error_arg().starts_with("[:") ? "Unknown character class name"
                                                 : "Invalid character range";
  return "Invalid regexp";
}

}  // namespace

Result<RegularExpression> RegularExpression::compile(Bytes pattern, bool ignores_case) {
  // A command may have hundreds of expressions.
  constexpr std::int64_t kMemoryBytesMax = 512L * 1024;
  if (pattern.empty()) return fail("regular expression is empty");
  TRY(const std::string translated, translate_expression(pattern));
  RE2::Options options;
  options.set_encoding(RE2::Options::EncodingLatin1);
  options.set_case_sensitive(!ignores_case);
  options.set_dot_nl(true);
  options.set_never_capture(true);
  options.set_log_errors(false);
  options.set_max_mem(kMemoryBytesMax);
  RegularExpression expression;
  expression.compiled_ = std::make_shared<RE2>(translated, options);
  if (!expression.compiled_->ok()) return invalid_expression(reason_of(*expression.compiled_));
  return expression;
}

bool RegularExpression::is_found_in(Bytes text) const {
  return compiled_->Match({text.data(), text.size()}, 0, text.size(), RE2::UNANCHORED, nullptr, 0);
}

}  // namespace banyan::arrays
