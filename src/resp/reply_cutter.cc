#include "resp/reply_cutter.h"

#include <algorithm>
#include <utility>

#include "base/number.h"
#include "resp/short_header.h"

namespace banyan::resp {

Result<std::size_t> ReplyCutter::find_end(Bytes bytes) {
  constexpr Bytes kNone = "$-1\r\n", kOk = "+OK\r\n";
  // Most replies are one short bulk, or one of these.
  const bool is_first = at_ == 0 && missing_ == 1;
  if (is_first && (bytes.starts_with(kNone) || bytes.starts_with(kOk))) return kOk.size();
  if (is_first && !bytes.empty() && bytes[0] == '$') {
    const ShortHeader header = read_short_header(bytes);
    const std::size_t end = header.size + header.number;
    if (header.size != 0 && header.number <= limits_.bulk_max && bytes.size() >= end + 2 &&
        bytes[end] == '\r' && bytes[end + 1] == '\n')
      return end + 2;
  }
  while (missing_ > 0) {
    TRY(const std::size_t size, element_size(bytes.substr(at_)));
    if (size == 0) return 0;
    at_ += size;
  }
  missing_ = 1;
  return std::exchange(at_, 0);
}

Result<ReplyCutter::Skipped> ReplyCutter::skip(Bytes bytes) {
  std::size_t done = std::min(rest_, bytes.size());
  rest_ -= done;
  if (missing_ > 0 && rest_ == 0) {
    TRY(const std::size_t size, find_end(bytes.substr(done)));
    if (size > 0) return Skipped{done + size, true};
    done += std::exchange(at_, 0);
    const Bytes next = bytes.substr(done);
    if (const std::size_t header = next.find("\r\n"); header != Bytes::npos) {
      // A text of which the beginning is there.
      const auto length = static_cast<std::size_t>(*parse_int(next.substr(1, header - 1)));
      rest_ = header + 2 + length + 2 - next.size();
      done = bytes.size();
      --missing_;
    }
  }
  const bool is_end = missing_ == 0 && rest_ == 0;
  if (is_end) missing_ = 1;
  return Skipped{done, is_end};
}

Result<std::size_t> ReplyCutter::element_size(Bytes rest) {
  const std::size_t end = rest.find('\r');
  if (std::min(end, rest.size()) > limits_.line_max)
    return fail(Errc::corrupt, "reply: line too long");
  if (end == Bytes::npos || end + 1 == rest.size()) return 0;
  if (rest[end + 1] != '\n') return fail(Errc::corrupt, "reply: CR without LF");
  if (end == 0) return fail(Errc::corrupt, "reply: empty line");
  switch (rest[0]) {
    case '+':
    case '-':
    case ':':
    case ',':
    case '(':
    case '_':
    case '#':
      --missing_;
      return end + 2;
    case '$':
    case '!':
    case '=': {
      TRY(const std::size_t size, bulk_size(rest, end));
      if (size != 0) --missing_;
      return size;
    }
    case '*':
    case '%':
    case '~':
    case '>':
    case '|':
      TRY_DO(expect_elements(rest[0], rest.substr(1, end - 1)));
      return end + 2;
    default:
      return fail(Errc::corrupt, "reply: unknown type");
  }
}

Result<std::size_t> ReplyCutter::bulk_size(Bytes rest, std::size_t header) const {
  const auto length = parse_int(rest.substr(1, header - 1));
  if (!length) return fail(Errc::corrupt, "reply: not a number");
  if (*length == -1 && rest[0] == '$') return header + 2;
  if (*length < 0 || static_cast<std::uint64_t>(*length) > limits_.bulk_max)
    return fail(Errc::corrupt, "reply: invalid bulk length");
  const std::size_t room = rest.size() - header - 2;
  const auto size = static_cast<std::size_t>(*length);
  if (room < 2 || room - 2 < size) return 0;
  if (rest.substr(header + 2 + size, 2) != "\r\n")
    return fail(Errc::corrupt, "reply: no CR LF after a bulk string");
  return header + 2 + size + 2;
}

Result<> ReplyCutter::expect_elements(char type, Bytes text) {
  const auto count = parse_int(text);
  if (!count) return fail(Errc::corrupt, "reply: not a number");
  const bool has_pairs = type == '%' || type == '|';
  const bool is_null = *count == -1 && type == '*';
  if ((*count < 0 && !is_null) ||
      *count > static_cast<std::int64_t>(limits_.items_max / (has_pairs ? 2 : 1)))
    return fail(Errc::corrupt, "reply: invalid aggregate count");
  if (!is_null) missing_ += static_cast<std::uint64_t>(*count) * (has_pairs ? 2 : 1);
  if (type != '|') --missing_;  // attributes stand before a value, and are none
  return {};
}

}  // namespace banyan::resp
