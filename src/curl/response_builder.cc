#include "curl/response_builder.h"

#include <algorithm>

#include "base/number.h"

namespace banyan::curl {

Result<> ResponseBuilder::add_header_line(Bytes line) {
  TRY_DO(count(line));
  if (expected_ == Part::status_line) return add_status_line(line);
  if (expected_ == Part::body) return {};  // a trailer
  return line == "\r\n" || line == "\n" ? end_head() : add_header(line);
}

Result<> ResponseBuilder::add_body(Bytes piece) {
  if (on_body_ && response_.status == 200) {
    on_body_(piece);
    return {};
  }
  TRY_DO(count(piece));
  response_.body += piece;
  return {};
}

Result<HttpResponse> ResponseBuilder::finish() {
  if (expected_ != Part::body) return fail(Errc::corrupt, "the answer was cut off");
  return std::move(response_);
}

Result<> ResponseBuilder::count(Bytes received) {
  if (received.size() > bytes_left_) return fail(Errc::corrupt, "the answer is too long");
  bytes_left_ -= received.size();
  return {};
}

Result<> ResponseBuilder::add_status_line(Bytes line) {
  constexpr std::size_t kStatusAt = Bytes("HTTP/1.1 ").size();
  const auto status = parse_unsigned(line.substr(std::min(line.size(), kStatusAt), 3));
  if (!line.starts_with("HTTP/1.") || !status) return fail(Errc::corrupt, "the answer is not HTTP");
  response_ = {.status = static_cast<int>(*status)};
  expected_ = Part::headers;
  return {};
}

Result<> ResponseBuilder::add_header(Bytes line) {
  const bool is_continuation = line.starts_with(' ') || line.starts_with('\t');
  if (is_continuation && !response_.headers.empty()) {
    response_.headers.back().value.append(" ").append(trim(line));
    return {};
  }
  const std::size_t colon = line.find(':');
  if (colon == Bytes::npos) return fail(Errc::corrupt, "the answer has a header without a colon");
  response_.headers.push_back(
      {std::string(line.substr(0, colon)), std::string(trim(line.substr(colon + 1)))});
  return {};
}

Result<> ResponseBuilder::end_head() {
  const std::optional<Bytes> encoding = response_.find_header("Transfer-Encoding");
  if (encoding && !equals_ignoring_case(*encoding, "chunked"))
    return fail(Errc::corrupt, "the answer has an encoding that was not asked for");
  expected_ = response_.status < 200 ? Part::status_line : Part::body;
  return {};
}

}  // namespace banyan::curl
