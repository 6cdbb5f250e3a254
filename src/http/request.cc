#include "http/request.h"

#include <algorithm>
#include <optional>

#include "base/number.h"

namespace banyan::http {
namespace {

constexpr Bytes kBlanks = " \t";

Parsed refuse(Status why) { return {.outcome = Parsed::Outcome::error, .error = why}; }

// The information from the headers that the parser needs.
struct Facts {
  unsigned hosts = 0;
  bool closes = false, keeps_alive = false;
  bool has_length = false, has_unknown_coding = false;
  std::optional<bool> accepts_gzip = {}, accepts_any = {};
};

// The characters of method and header names (RFC 9110, "token").
bool is_token(Bytes text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           Bytes("!#$%&'*+-.^_`|~").find(c) != Bytes::npos;
  });
}

bool is_visible(Bytes text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c < '\x7f'; });
}

Bytes trim(Bytes text) {
  const std::size_t begin = text.find_first_not_of(kBlanks);
  if (begin == Bytes::npos) return {};
  return text.substr(begin, text.find_last_not_of(kBlanks) + 1 - begin);
}

// Removes the first item from `list`, and returns it.
Bytes take_item(Bytes& list, char separator) {
  const std::size_t end = std::min(list.find(separator), list.size());
  const Bytes item = trim(list.substr(0, end));
  list.remove_prefix(std::min(end + 1, list.size()));
  return item;
}

bool names_option(Bytes list, Bytes option) {
  while (!list.empty())
    if (equals_ignoring_case(take_item(list, ','), option)) return true;
  return false;
}

// Reads a list such as "br, gzip;q=0.5, *;q=0". A weight of 0 refuses the coding.
void read_accepted_codings(Bytes list, Facts& facts) {
  while (!list.empty()) {
    Bytes item = take_item(list, ',');
    const Bytes coding = take_item(item, ';'), weight = trim(item);
    const bool is_accepted = weight.empty() || weight.find_first_of("123456789") != Bytes::npos;
    if (equals_ignoring_case(coding, "gzip")) facts.accepts_gzip = is_accepted;
    if (coding == "*") facts.accepts_any = is_accepted;
  }
}

// Returns false if the header makes the end of the body ambiguous.
bool read_framing(Bytes name, Bytes value, Facts& facts, Request& request) {
  if (equals_ignoring_case(name, "transfer-encoding")) {
    facts.has_unknown_coding |= request.is_chunked || !equals_ignoring_case(value, "chunked");
    request.is_chunked = true;
  } else if (equals_ignoring_case(name, "content-length")) {
    const std::optional<std::uint64_t> size = parse_unsigned(value);
    if (!size || (facts.has_length && *size != request.body_size)) return false;
    facts.has_length = true;
    request.body_size = *size;
  }
  return !(facts.has_length && request.is_chunked);
}

// Accepts "/path?query", and also "http://host/path?query", which a proxy may send.
bool read_target(Bytes target, Request& request) {
  if (!is_visible(target)) return false;
  if (const std::size_t scheme = target.find("://"); !target.starts_with('/') && scheme < 6) {
    const std::size_t path = target.find('/', scheme + 3);
    target = path == Bytes::npos ? Bytes("/") : target.substr(path);
  }
  if (!target.starts_with('/') && target != "*") return false;
  const std::size_t mark = target.find('?');
  request.path = target.substr(0, mark);
  if (mark != Bytes::npos) request.query = target.substr(mark + 1);
  return true;
}

std::optional<Status> read_request_line(Bytes line, Request& request) {
  const std::size_t first = line.find(' '), last = line.rfind(' ');
  if (first == Bytes::npos || first == last) return Status::bad_request;
  request.method = line.substr(0, first);
  const Bytes version = line.substr(last + 1);
  const bool is_http = version.size() == 8 && version.starts_with("HTTP/") && version[6] == '.';
  if (!is_http || !is_token(request.method)) return Status::bad_request;
  if (version[5] != '1') return Status::version_not_supported;
  request.keeps_alive = version[7] != '0';
  return read_target(line.substr(first + 1, last - first - 1), request)
             ? std::nullopt
             : std::optional(Status::bad_request);
}

bool read_header(Bytes line, Facts& facts, Request& request) {
  const std::size_t colon = line.find(':');
  if (colon == Bytes::npos || !is_token(line.substr(0, colon))) return false;
  const Bytes name = line.substr(0, colon), value = trim(line.substr(colon + 1));
  if (equals_ignoring_case(name, "host")) {
    ++facts.hosts;
    request.host = value;
  }
  if (equals_ignoring_case(name, "authorization")) request.authorization = value;
  if (equals_ignoring_case(name, "content-type")) request.content_type = value;
  if (equals_ignoring_case(name, "if-none-match")) request.if_none_match = value;
  if (equals_ignoring_case(name, "accept-encoding")) read_accepted_codings(value, facts);
  if (!equals_ignoring_case(name, "connection")) return read_framing(name, value, facts, request);
  facts.closes |= names_option(value, "close");
  facts.keeps_alive |= names_option(value, "keep-alive");
  return true;
}

}  // namespace

// The input is parsed line by line, so that an error is found at the same place however much input
// follows it. Lines may end in LF alone, as they do when typed by hand.
Parsed parse_request(Bytes input) {
  const Bytes window = input.substr(0, kHeadBytesMax);
  Parsed parsed;
  Facts facts;
  for (std::size_t at = 0;;) {
    const std::size_t end = window.find('\n', at);
    if (end == Bytes::npos) {
      if (input.size() < kHeadBytesMax) return {};
      return refuse(parsed.request.method.empty() ? Status::uri_too_long
                                                  : Status::headers_too_large);
    }
    Bytes line = window.substr(at, end - at);
    if (line.ends_with('\r')) line.remove_suffix(1);
    at = end + 1;
    if (parsed.request.method.empty()) {
      if (line.empty()) continue;  // may follow the body of an earlier request
      if (const auto error = read_request_line(line, parsed.request)) return refuse(*error);
    } else if (!line.empty()) {
      if (!read_header(line, facts, parsed.request)) return refuse(Status::bad_request);
    } else {
      const bool is_old = !parsed.request.keeps_alive;
      if (facts.hosts > 1 || (facts.hosts == 0 && !is_old)) return refuse(Status::bad_request);
      if (facts.has_unknown_coding) return refuse(Status::not_implemented);
      const bool has_body = parsed.request.body_size > 0 || parsed.request.is_chunked;
      parsed.request.accepts_gzip = facts.accepts_gzip.value_or(facts.accepts_any.value_or(false));
      parsed.request.keeps_alive = !facts.closes && !has_body && (!is_old || facts.keeps_alive);
      parsed.outcome = Parsed::Outcome::request;
      parsed.consumed = at;
      return parsed;
    }
  }
}

KeptRequest::KeptRequest(const Request& request) : request_(request) {
  for (Bytes* view :
       {&request_.method, &request_.path, &request_.query, &request_.host, &request_.authorization,
        &request_.content_type, &request_.if_none_match, &request_.body})
    *view = texts_.emplace_front(*view);
}

bool has_cached(const Request& request, Bytes tag) {
  for (Bytes list = request.if_none_match; !list.empty();) {
    Bytes item = take_item(list, ',');
    if (item.starts_with("W/")) item.remove_prefix(2);
    if (item == tag || item == "*") return true;
  }
  return false;
}

}  // namespace banyan::http
