// Pages: handles the HTTP requests of browsers and scripts. It serves the page, at the URL of each
// of its views, and the API.
//
// Invariants   A request that Access does not admit receives no data.
// Threads      The event loop's thread.
// Failure      The status says what is wrong.
#pragma once

#include "programs/dashboard/api.h"

namespace banyan::dashboard {

class Pages {
 public:
  static constexpr std::size_t kBrowsersMax = 64, kBodyBytesMax = std::size_t{4} << 20U;

  Pages(ApiContext& context, Access& access);
  ~Pages();
  Pages(const Pages&) = delete;
  Pages& operator=(const Pages&) = delete;

  void accept(std::unique_ptr<Stream> stream) { server_.accept(std::move(stream)); }
  void send_events(Bytes events) { server_.stream(events); }

 private:
  void answer(const http::Request& request, const Address& from,
              const http::Server::Answer& answer);
  void serve(const Access::Admission& user, const http::Request& request, const Address& from,
             const http::Server::Answer& answer);
  void send_heartbeat();

  ApiContext& context_;
  Access& access_;
  http::Server server_;
  TimerId heartbeat_ = TimerId::none;
};

}  // namespace banyan::dashboard
