#include "base/result.h"

#include <fmt/format.h>
#include <algorithm>

namespace banyan {
namespace {

// Code word and canonical text of each code; an empty code word means "the text is the whole line".
struct Canonical {
  std::string_view word;
  std::string_view text;
};

Canonical canonical(Errc code) {
  switch (code) {
    case Errc::err:
      return {"ERR", "error"};
    case Errc::custom:
      return {"", "ERR error"};
    case Errc::wrong_type:
      return {"WRONGTYPE", "Operation against a key holding the wrong kind of value"};
    case Errc::syntax:
      return {"ERR", "syntax error"};
    case Errc::not_an_integer:
      return {"ERR", "value is not an integer or out of range"};
    case Errc::not_a_float:
      return {"ERR", "value is not a valid float"};
    case Errc::out_of_range:
      return {"ERR", "value is out of range"};
    case Errc::no_such_key:
      return {"ERR", "no such key"};
    case Errc::overflow:
      return {"ERR", "increment or decrement would overflow"};
    case Errc::db_out_of_range:
      return {"ERR", "DB index is out of range"};
    case Errc::invalid_db:
      return {"ERR", "invalid DB index"};
    case Errc::read_only:
      return {"READONLY", "You can't write against a read only replica."};
    case Errc::no_auth:
      return {"NOAUTH", "Authentication required."};
    case Errc::loading:
      return {"LOADING", "Redis is loading the dataset in memory"};
    case Errc::oom:
      return {"OOM", "command not allowed when used memory > 'maxmemory'."};
    case Errc::corrupt:
      return {"ERR", "Bad data format"};
    case Errc::need_more:
      return {"ERR", "unexpected end of input"};
    case Errc::io:
      return {"ERR", "input/output error"};
    case Errc::closed:
      return {"ERR", "connection closed"};
    case Errc::timed_out:
      return {"ERR", "timed out"};
  }
  return {"ERR", "error"};
}

}  // namespace

struct Error::Details {
  std::string text;
  std::string subject;
  ErrorKind kind;
};

Error::Error(Errc code, std::string text) : Error(code, std::move(text), {}) {}

Error::Error(Errc code, std::string text, const ErrorFacts& facts)
    : code_(code), text_(new Details{std::move(text), std::string(facts.subject), facts.kind}) {}

void Error::DeleteText::operator()(const Details* text) const { delete text; }

Error::Text Error::copy(const Text& text) { return Text(text ? new Details(*text) : nullptr); }

ErrorKind Error::kind() const { return text_ ? text_->kind : ErrorKind::unspecified; }

std::string_view Error::subject() const { return text_ ? text_->subject : std::string_view(); }

std::string_view Error::text() const { return text_ ? text_->text : canonical(code_).text; }

std::string Error::reply_line() const {
  const Canonical c = canonical(code_);
  // Details of corrupt data are for the log, not for the client.
  if (code_ == Errc::corrupt) return fmt::format("{} {}", c.word, c.text);
  std::string line(c.word);
  if (!line.empty()) line += ' ';
  line += text();
  std::replace_if(line.begin(), line.end(), [](char ch) { return ch == '\r' || ch == '\n'; }, ' ');
  return line;
}

std::string Error::describe() const { return std::string(text()); }

Error Error::in(std::string_view prefix) && {
  std::string joined(prefix);
  joined += ": ";
  joined += text();
  return reworded(std::move(joined));
}

Error Error::reworded(std::string text) const {
  return Error(code_, std::move(text), {kind(), subject()});
}

std::unexpected<Error> fail(std::string text) { return fail(Errc::err, std::move(text)); }

std::unexpected<Error> fail(const char* text) { return fail(Errc::err, text); }

std::unexpected<Error> fail(Errc code, std::string text) {
  return std::unexpected<Error>(Error(code, std::move(text)));
}

std::unexpected<Error> fail(Errc code, const char* text) { return fail(code, std::string(text)); }

std::unexpected<Error> fail(Errc code, std::string text, const ErrorFacts& facts) {
  return std::unexpected<Error>(Error(code, std::move(text), facts));
}

}  // namespace banyan
