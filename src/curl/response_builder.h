// ResponseBuilder: collects the header lines and body pieces that libcurl delivers into an
// HttpResponse. It also refuses what libcurl would accept: a response that ends within its head,
// has no valid status line, or has a transfer encoding that libcurl does not decode.
//
// Vocabulary   The *head* is the status line and the headers, up to the blank line. Heads with a
//              status below 200 precede the real one, and *trailers* may follow a chunked body.
//              Both are dropped, but count towards the limit.
// Invariants   The builder never holds more of the response than its limit.
// Threads      None; a value.
// Failure      Errc::corrupt. The builder must not be used after an error.
#pragma once

#include "base/http_client.h"

namespace banyan::curl {

class ResponseBuilder {
 public:
  // See HttpRequest::on_body.
  explicit ResponseBuilder(std::size_t bytes_max, std::function<void(Bytes)> on_body = {})
      : bytes_left_(bytes_max), on_body_(std::move(on_body)) {}

  Result<> add_header_line(Bytes line);  // with its line break
  Result<> add_body(Bytes piece);
  // Call this once, when libcurl has reported that the transfer succeeded.
  Result<HttpResponse> finish();

 private:
  enum class Part : std::uint8_t { status_line, headers, body };

  Result<> count(Bytes received);
  Result<> add_status_line(Bytes line);
  Result<> add_header(Bytes line);
  Result<> end_head();

  std::size_t bytes_left_;
  const std::function<void(Bytes)> on_body_;
  Part expected_ = Part::status_line;
  HttpResponse response_;
};

}  // namespace banyan::curl
