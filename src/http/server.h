// Server: serves pages over HTTP/1.1 on an event loop, to few clients at a time.
//
//     http::Server pages(loop, [](const Request& request, const Address&) -> Response { ... });
//
// Vocabulary   The *handler* produces the response to a GET; HEAD gets the same response without
//              its body. The handler receives a POST only if bodies are allowed, and any other
//              method is an error. A handler that cannot respond at once is given an Answer, which
//              it calls later. A *stream* is a response without an end; stream() appends to all
//              streams.
// Invariants   There are at most `connections_max` connections. A further one closes the least
//              recently used connection, which is a stream only if all are streams. A connection
//              holds one request and one response, and reads nothing while its response is being
//              produced or sent.
// Threads      The event loop's thread.
// Failure      A client that does not send its request or read its response in time is
//              disconnected.
#pragma once

#include <functional>
#include <list>
#include <memory>

#include "base/env.h"
#include "http/request.h"
#include "http/response.h"

namespace banyan::http {

class Server {
 public:
  static constexpr std::size_t kConnectionsMax = 16;
  static constexpr Duration kRequestTime = 10s;  // to send a head, or to read the response
  static constexpr Duration kIdleTime = 5min;    // between two requests

  using Handler = std::function<Response(const Request& request, const Address& peer)>;
  // Called once, at any time while the Server lives; nothing happens if the client has gone.
  using Answer = std::function<void(Response response)>;
  using LaterHandler =
      std::function<void(const Request& request, const Address& peer, Answer answer)>;
  Server(Loop& loop, Handler handler, std::size_t connections_max = kConnectionsMax);
  // `body_bytes_max` limits the body of a POST. If it is 0, POST is not allowed.
  Server(Loop& loop, LaterHandler handler, std::size_t connections_max = kConnectionsMax,
         std::size_t body_bytes_max = 0);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  void accept(std::unique_ptr<Stream> stream);
  void close_all();
  void stream(Bytes more);

 private:
  class Connection;
  using Connections = std::list<std::unique_ptr<Connection>>;  // least recently used first

  void answer(std::uint64_t connection, const Response& response);

  Loop& loop_;
  LaterHandler handler_;
  const std::size_t connections_max_, body_bytes_max_;
  std::uint64_t last_connection_ = 0;
  Connections connections_;
};

}  // namespace banyan::http
