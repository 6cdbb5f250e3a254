// HttpClient: sends HTTP and HTTPS requests from an event loop. Env::make_http_client() makes one.
//
// Vocabulary   A request is *pending* from send() until its callback runs or it is cancelled.
// Invariants   A request is sent at most once, on a connection of its own, to the server that it
//              names, unless it allows otherwise. The client uses no proxy and follows no redirect.
// Threads      The loop's. The client must be destroyed before its loop.
// Failure      Errc::closed means that the request was certainly not sent. After any other error,
//              the server may have carried it out. A complete response is not an error, whatever
//              its status. The text of an error is "ADDRESS: CAUSE".
// Callbacks    A callback runs once, unless its request is cancelled or the client is destroyed
//              first. It never runs inside a call of this class. It may use or destroy the client.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "base/time.h"

namespace banyan {

struct HttpHeader {
  std::string name, value;
};

// Names of PEM files for an https URL. They are read for each connection, so they may be replaced
// while the program runs. The server's certificate and host name are always verified.
struct HttpTls {
  std::string ca_file = {};  // the only authorities to trust; empty: those of the system
  std::string certificate_file = {}, key_file = {};  // of the client; empty: it shows none
};

struct HttpRequest {
  std::string method = "GET";
  // "http://host:port/path?query" or the same with https, without a user or password. Everything
  // after the port is sent byte for byte: the client neither escapes nor normalises it.
  std::string url;
  // If it is set, the client connects to this path, and the URL's host only names the server.
  std::string unix_socket = {};
  // The client adds Host, Content-Length and Connection. A line break or a zero byte in a header or
  // in the URL is an error.
  std::vector<HttpHeader> headers = {};
  std::string body = {};
  // The deadline for the whole request, name resolution included, counted from send().
  Duration timeout = 10s;
  // A response whose headers and body together are longer than this is an error.
  std::size_t response_bytes_max = std::size_t{16} << 20U;
  HttpTls tls = {};
  // The request may use a connection that an earlier one has left open. If the server has just
  // closed that connection, the request is sent again, so it must be safe to carry it out twice.
  bool may_repeat = false;
  // If this is set, it receives the body of a response with status 200 in pieces as they arrive,
  // and that body does not count towards response_bytes_max. It must not use the client.
  std::function<void(Bytes piece)> on_body = {};
};

struct HttpResponse {
  int status = 0;
  std::vector<HttpHeader> headers = {};  // in the order in which they were received
  std::string body = {};

  // Returns the value of the first header that has this name, in upper or lower case.
  std::optional<Bytes> find_header(Bytes name) const {
    for (const HttpHeader& header : headers)
      if (equals_ignoring_case(header.name, name)) return header.value;
    return std::nullopt;
  }
};

enum class HttpRequestId : std::uint64_t { none = 0 };

class HttpClient {
 public:
  using OnResponse = std::move_only_function<void(Result<HttpResponse> response)>;

  virtual ~HttpClient() = default;  // cancels all pending requests

  virtual HttpRequestId send(HttpRequest request, OnResponse on_response) = 0;
  // Closes the request's connection and destroys its callback without running it. The server may
  // still carry the request out. Nothing happens if the request is not pending.
  virtual void cancel(HttpRequestId request) = 0;

  // Returns one of the client's errors without its address, for a caller whose own message names
  // the server.
  static Error cause_of(const Error& error) {
    const Bytes text = error.text();
    const std::size_t end = text.find(": ");
    return end == Bytes::npos ? error : Error(error.code(), std::string(text.substr(end + 2)));
  }
};

}  // namespace banyan
