// Result<T>: a value or an Error; it cannot be ignored.
//
// Vocabulary   An Error is a code and, when the code alone does not say it, a text. `reply_line()`
//              is what a RESP client is told (without the '-'); `describe()` is for logs and
//              people.
// Invariants   A canonical error (a code whose text never varies) allocates nothing.
// Threads      None; values.
//
//   TRY(auto n, parse_int(text));            // n is the value, or this function returns the error
//   TRY_DO(file.sync());                     // for Result<>
//   TRY_IN(File f, open(p), "open " + p);    // the error's text gets the prefix "open ...: "
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace banyan {

enum class Errc : std::uint8_t {
  err,         // "ERR <text>": the generic error, always with a text
  custom,      // the text is the whole reply line, code included ("NOAUTH Authentication ...")
  wrong_type,  // the canonical replies: no text of their own
  syntax,
  not_an_integer,
  not_a_float,
  out_of_range,  // "ERR value is out of range"
  no_such_key,
  overflow,  // "ERR increment or decrement would overflow"
  db_out_of_range,
  invalid_db,
  read_only,
  no_auth,
  loading,
  oom,
  corrupt,    // bytes from a file or a peer that cannot be what they claim
  need_more,  // an incremental parser: the input ends too early
  io,         // the operating system said no; text says what
  closed,     // the peer closed, or we did
  timed_out,
};

// Tells errors with the same code apart, where a caller must act on the difference. No caller
// searches the text for that, because rewording a message would then change the behaviour.
enum class ErrorKind : std::uint8_t {
  unspecified,
  foreign_data,    // Errc::corrupt: a snapshot has a type or a record that Banyan lacks
  foreign_rule,    // Errc::err: the author of a write may have given it another meaning
  wrong_checksum,  // Errc::corrupt: the checksum at the end of a snapshot does not match
  lock_is_held,    // Errc::io: another process has locked the file
};

struct ErrorFacts {
  ErrorKind kind = ErrorKind::unspecified;
  std::string_view subject = {};  // the name of the file or object that is at fault
};

class Error {
 public:
  Error(Errc code) : code_(code) {}  // NOLINT(google-explicit-constructor): a code is an error
  [[gnu::cold]] Error(Errc code, std::string text);
  [[gnu::cold]] Error(Errc code, std::string text, const ErrorFacts& facts);
  Error(const Error& other) : code_(other.code_), text_(copy(other.text_)) {}
  Error(Error&&) noexcept = default;
  Error& operator=(const Error& other) {
    code_ = other.code_;
    text_ = copy(other.text_);
    return *this;
  }
  Error& operator=(Error&&) noexcept = default;
  ~Error() = default;

  Errc code() const { return code_; }
  ErrorKind kind() const;
  std::string_view subject() const;
  // The given text, or the canonical text of the code.
  std::string_view text() const;
  // "WRONGTYPE Operation against ...", "ERR syntax error": never with CR or LF inside.
  std::string reply_line() const;
  // For log lines: text() alone where it says enough.
  std::string describe() const;
  // The same error with `prefix + ": "` before its text.
  Error in(std::string_view prefix) &&;
  // The same error with another text.
  Error reworded(std::string text) const;

 private:
  // Texts are made and freed out of line. Otherwise each of the thousands of places that pass an
  // error on would get a copy of that code, for the compiler to optimise.
  struct Details;
  struct DeleteText {
    [[gnu::cold]] void operator()(const Details* text) const;
  };
  using Text = std::unique_ptr<const Details, DeleteText>;
  static Text copy(const Text& text);

  Errc code_;
  Text text_;
};
static_assert(sizeof(Error) == 16);

// "ERR <text>".
[[gnu::cold]] std::unexpected<Error> fail(std::string text);
[[gnu::cold]] std::unexpected<Error> fail(const char* text);
inline std::unexpected<Error> fail(Errc code) { return std::unexpected<Error>(Error(code)); }
[[gnu::cold]] std::unexpected<Error> fail(Errc code, std::string text);
[[gnu::cold]] std::unexpected<Error> fail(Errc code, const char* text);
[[gnu::cold]] std::unexpected<Error> fail(Errc code, std::string text, const ErrorFacts& facts);

template <class T = void>
class [[nodiscard]] Result : public std::expected<T, Error> {
 public:
  using std::expected<T, Error>::expected;
};

}  // namespace banyan

#define BANYAN_CAT2(a, b) a##b
#define BANYAN_CAT(a, b) BANYAN_CAT2(a, b)
#define BANYAN_TRY(tmp, lhs, expr)                                   \
  auto tmp = (expr);                                                 \
  if (!tmp) [[unlikely]]                                             \
    return std::unexpected<::banyan::Error>(std::move(tmp).error()); \
  lhs = *std::move(tmp)
#define BANYAN_TRY_IN(tmp, lhs, expr, where)                                   \
  auto tmp = (expr);                                                           \
  if (!tmp) [[unlikely]]                                                       \
    return std::unexpected<::banyan::Error>(std::move(tmp).error().in(where)); \
  lhs = *std::move(tmp)
#define TRY(lhs, expr) BANYAN_TRY(BANYAN_CAT(try_, __LINE__), lhs, expr)
#define TRY_IN(lhs, expr, where) BANYAN_TRY_IN(BANYAN_CAT(try_, __LINE__), lhs, expr, where)
#define TRY_DO(expr)                                                          \
  do {                                                                        \
    if (auto try_result = (expr); !try_result) [[unlikely]]                   \
      return std::unexpected<::banyan::Error>(std::move(try_result).error()); \
  } while (false)
