#include "resp/request_parser.h"

#include <algorithm>
#include <array>

#include "base/check.h"
#include "base/number.h"
#include "base/quoted_words.h"
#include "base/size.h"
#include "base/spare_room.h"

namespace banyan::resp {
namespace {

constexpr std::size_t kUnauthenticatedArgumentsMax = 10;
constexpr std::size_t kUnauthenticatedBulkMax = 16'384;
// Redis has no such limit: ten words of that length, of ten thousand clients, take 1.6 GB.
constexpr std::size_t kUnauthenticatedCommandMax = 40UL * 1024;
constexpr std::ptrdiff_t kWordBytesMin = 6;  // "$0\r\n\r\n"
constexpr std::size_t kSpansKept = 256;      // a larger list is freed after its command
constexpr std::size_t kTrust = 256;          // a blob is at most so many times what has come of it

// What a plain "<digits>\r?" says. `behind` is null when it is incomplete or in any way unusual
// (sign, leading zero, more than 18 digits): then the exact, slower path decides.
struct Length {
  const char* behind;
  std::size_t value;
};

Length read_any_plain_length(const char* p, const char* end) {
  const char* const start = p;
  std::size_t sum = 0;
  for (; p != end; ++p) {
    const auto digit = static_cast<unsigned char>(*p - '0');
    if (digit > 9) break;
    sum = sum * 10 + digit;
  }
  if (end - p < 2 || *p != '\r' || p == start || p - start > 18) return {nullptr, 0};
  if (*start == '0' && p - start > 1) return {nullptr, 0};
  return {p + 2, sum};
}

// The same; at once for one digit and for two, which is what most lengths have. Requires: four
// bytes.
inline Length read_plain_length(const char* p, const char* end) {
  const auto first = static_cast<unsigned char>(p[0] - '0');
  if (p[1] == '\r' && first <= 9) return {p + 3, first};
  const auto second = static_cast<unsigned char>(p[1] - '0');
  if (p[2] == '\r' && second <= 9 && first - 1U < 9U) return {p + 4, first * 10U + second};
  return read_any_plain_length(p, end);
}

// How large the blob should be for a word of `size`, of which `come` bytes have come. The block
// before the last is small, since it is copied at once.
std::size_t room_for(std::size_t size, std::size_t come) {
  const std::size_t trusted = std::max<std::size_t>(come, 1024) * kTrust;
  return trusted >= size ? size : std::min(trusted, size / kTrust + 1);
}

}  // namespace

// What parse() does when parse_whole() could not do it, or must not.
RequestParser::Outcome RequestParser::parse_piecemeal(Bytes input, const Limits& limits,
                                                      std::vector<Bytes>& words) {
  if (unescaped_ != nullptr) {
    unescaped_.reset();
    return parse(input, limits, words);
  }
  if (phase_ == Phase::given) {
    reset();
    return parse(input, limits, words);
  }
  if (phase_ == Phase::fresh) {
    if (input.empty()) return wait_for(1);
    phase_ = Phase::line;
  }
  if (phase_ == Phase::failed) return Outcome::protocol_error;
  if (phase_ == Phase::apart) return Outcome::need_more;
  CHECK(input.size() >= scanned_);
  return phase_ == Phase::line ? parse_line(input, limits, words) : resume(input, limits, words);
}

// The common case: the whole command is there and well-formed. Otherwise leaves behind what it
// read, for resume() to continue from.
bool RequestParser::parse_whole(Bytes input, const Limits& limits, std::vector<Bytes>& words) {
  const char* const begin = input.data();
  const char* const end = begin + input.size();
  const Length header = input.size() > 4 ? read_plain_length(begin + 1, end) : Length{nullptr, 0};
  const char* p = header.behind;
  std::size_t count = header.value;
  if (p == nullptr || count == 0 || count > limits.arguments_max || !limits.authenticated) {
    phase_ = Phase::count;
    return false;
  }
  const std::size_t before = words.size();
  for (; count != 0; --count) {
    if (end - p < kWordBytesMin || *p != '$') break;
    const auto [payload, length] = read_plain_length(p + 1, end);
    if (payload == nullptr || length > limits.bulk_max) break;
    if (static_cast<std::size_t>(end - payload) < length + 2) break;
    words.emplace_back(payload, length);
    p = payload + length + 2;  // like Redis, whatever these two bytes are
  }
  at_ = static_cast<std::size_t>(p - begin);
  if (count == 0) {
    consumed_ = at_;
    at_ = 0;
    return true;
  }
  for (std::size_t i = before; i < words.size(); ++i)
    spans_.push_back({static_cast<std::size_t>(words[i].data() - begin), words[i].size()});
  words.resize(before);
  scanned_ = at_;
  remaining_ = count;
  phase_ = Phase::length;
  return false;
}

RequestParser::Outcome RequestParser::parse_line(Bytes input, const Limits& limits,
                                                 std::vector<Bytes>& words) {
  if (looks_like_tls(input)) return fail(Fault::is_tls);
  const Bytes window = input.substr(0, limits.inline_max + 1);
  const std::size_t newline = window.find('\n', scanned_);
  if (newline == Bytes::npos) {
    if (input.size() > limits.inline_max) return fail(Fault::line_too_long);
    scanned_ = input.size();
    return wait_for(input.size() + 1);
  }
  Bytes line = input.substr(0, newline);
  if (line.ends_with('\r')) line.remove_suffix(1);
  if (!split_quoted(line, words, unescaped_)) return fail(Fault::quotes_unbalanced);
  return finish(newline + 1);
}

RequestParser::Outcome RequestParser::resume(Bytes input, const Limits& limits,
                                             std::vector<Bytes>& words) {
  if (phase_ == Phase::count) {
    if (const auto outcome = read_count(input, limits)) return *outcome;
  }
  while (remaining_ != 0) {
    if (phase_ == Phase::length) {
      if (const auto outcome = read_length(input, limits)) return *outcome;
    }
    // length_ < 2^63 and at_ <= the size of something in memory: no overflow in 64 bits.
    const std::size_t end = at_ + length_ + 2;
    if (input.size() < end)
      return length_ < limits.apart_min ? wait_for(end) : gather_apart(input.substr(at_));
    spans_.push_back({at_, length_});
    at_ = scanned_ = end;
    phase_ = Phase::length;
    --remaining_;
  }
  return deliver(input, words);
}

// Reads "*<count>\r?" at the front. nullopt: done, remaining_ says how many words follow.
std::optional<RequestParser::Outcome> RequestParser::read_count(Bytes input, const Limits& limits) {
  if (const auto outcome = find_header_end(input, limits, Fault::count_too_long)) return outcome;
  const auto count = parse_int(input.substr(1, scanned_ - 1));
  if (!count || (*count > 0 && static_cast<std::size_t>(*count) > limits.arguments_max))
    return fail(Fault::count_invalid);
  if (!limits.authenticated && *count > static_cast<std::int64_t>(kUnauthenticatedArgumentsMax))
    return fail(Fault::count_unauthenticated);
  remaining_ = *count > 0 ? static_cast<std::size_t>(*count) : 0;
  at_ = scanned_ = scanned_ + 2;
  phase_ = Phase::length;
  return std::nullopt;
}

// Reads "$<length>\r?" at at_. nullopt: done, the payload of length_ bytes starts at at_.
std::optional<RequestParser::Outcome> RequestParser::read_length(Bytes input,
                                                                 const Limits& limits) {
  if (const auto outcome = find_header_end(input, limits, Fault::length_too_long)) return outcome;
  if (input[at_] != '$') {
    got_ = input[at_];
    return fail(Fault::dollar_expected);
  }
  const auto length = parse_int(input.substr(at_ + 1, scanned_ - at_ - 1));
  if (!length || *length < 0 || static_cast<std::size_t>(*length) > limits.bulk_max)
    return fail(Fault::length_invalid);
  length_ = static_cast<std::size_t>(*length);
  if (!limits.authenticated &&
      (length_ > kUnauthenticatedBulkMax || scanned_ + 2 + length_ > kUnauthenticatedCommandMax))
    return fail(Fault::length_unauthenticated);
  at_ = scanned_ = scanned_ + 2;
  phase_ = Phase::payload;
  return std::nullopt;
}

// Looks for the CR of the header line at at_. nullopt: it is at scanned_, and the byte behind it
// has arrived too (Redis does not look which byte that is).
std::optional<RequestParser::Outcome> RequestParser::find_header_end(Bytes input,
                                                                     const Limits& limits,
                                                                     Fault too_long) {
  const Bytes window = input.substr(0, at_ + limits.inline_max + 1);
  const std::size_t carriage_return = window.find('\r', scanned_);
  if (carriage_return == Bytes::npos) {
    if (input.size() - at_ > limits.inline_max) return fail(too_long);
    scanned_ = input.size();
    return wait_for(input.size() + 1);
  }
  scanned_ = carriage_return;
  if (input.size() < carriage_return + 2) return wait_for(carriage_return + 2);
  return std::nullopt;
}

// With the two bytes behind the word, which are cut off in the end.
RequestParser::Outcome RequestParser::gather_apart(Bytes begun) {
  apart_.push_back(make_blob(begun, room_for(length_ + 2, begun.size())));
  apart_bytes_ += begun.size();
  phase_ = Phase::apart;
  return wait_for(at_);
}

std::span<char> RequestParser::room() {
  CHECK(gathers_apart());
  BlobPtr& blob = apart_.back();
  if (blob->size == blob->capacity) set_capacity(blob, room_for(length_ + 2, blob->size));
  return {blob->data() + blob->size, blob->capacity - blob->size};
}

void RequestParser::add(std::size_t count) {
  Blob& blob = *apart_.back();
  CHECK(gathers_apart() && count <= blob.capacity - blob.size);
  blob.size += count;
  apart_bytes_ += count;
  if (blob.size < length_ + 2) return;
  blob.size = length_;
  spans_.push_back({kApart + apart_.size() - 1, length_});
  scanned_ = at_;
  phase_ = Phase::length;
  --remaining_;
}

void RequestParser::give_again() {
  if (phase_ != Phase::given) return reset();
  phase_ = Phase::length;  // with no word left to be read
}

RequestParser::Outcome RequestParser::deliver(Bytes input, std::vector<Bytes>& words) {
  for (const Span& span : spans_)
    words.push_back(span.offset < kApart ? input.substr(span.offset, span.size)
                                         : apart_[span.offset - kApart]->text());
  if (!apart_.empty()) {  // all stays as it is for give_again()
    consumed_ = at_;
    phase_ = Phase::given;
    return Outcome::command;
  }
  spans_.clear();
  if (spans_.capacity() > kSpansKept) free_spare_room(spans_);
  return finish(at_);
}

RequestParser::Outcome RequestParser::finish(std::size_t consumed) {
  consumed_ = consumed;
  at_ = scanned_ = 0;
  phase_ = Phase::fresh;
  return Outcome::command;
}

RequestParser::Outcome RequestParser::wait_for(std::size_t size) {
  wanted_ = size;
  return Outcome::need_more;
}

RequestParser::Outcome RequestParser::fail(Fault fault) {
  fault_ = fault;
  phase_ = Phase::failed;
  std::vector<Span>().swap(spans_);
  return Outcome::protocol_error;
}

std::string RequestParser::error() const {
  switch (fault_) {
    case Fault::none:
      return "";
    case Fault::count_invalid:
      return "Protocol error: invalid multibulk length";
    case Fault::count_too_long:
      return "Protocol error: too big mbulk count string";
    case Fault::count_unauthenticated:
      return "Protocol error: unauthenticated multibulk length";
    case Fault::length_invalid:
      return "Protocol error: invalid bulk length";
    case Fault::length_too_long:
      return "Protocol error: too big bulk count string";
    case Fault::length_unauthenticated:
      return "Protocol error: unauthenticated bulk length";
    case Fault::dollar_expected:
      return std::string("Protocol error: expected '$', got '") + got_ + "'";
    case Fault::line_too_long:
      return "Protocol error: too big inline request";
    case Fault::quotes_unbalanced:
      return "Protocol error: unbalanced quotes in request";
    case Fault::is_tls:
      return "Protocol error: this port does not use TLS";
  }
  return "";
}

bool looks_like_other_protocol(Bytes input) {
  if (input.starts_with("HTTP/")) return true;
  constexpr std::array<Bytes, 10> kMethods = {"GET",     "POST",    "PUT",   "HEAD",  "DELETE",
                                              "OPTIONS", "CONNECT", "TRACE", "PATCH", "PRI"};
  const Bytes line = input.substr(0, input.find('\n'));
  const std::size_t space = line.find(' ');
  if (space == Bytes::npos) return false;
  const Bytes word = line.substr(0, space);
  const bool is_method = std::any_of(kMethods.begin(), kMethods.end(), [word](Bytes method) {
    return equals_ignoring_case(word, method);
  });
  if (!is_method) return false;
  const Bytes rest = line.substr(space);
  if (rest.find(" HTTP/") != Bytes::npos) return true;
  return rest.starts_with(" /") && !equals_ignoring_case(word, "GET");
}

}  // namespace banyan::resp
