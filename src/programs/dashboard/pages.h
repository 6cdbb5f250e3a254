// Pages: what banyan-dashboard answers to browsers and scripts: the page, at the URL of each of its
// views, and the API.
//
// Invariants   Nothing is told to requests that Access does not admit.
// Threads      The loop's.
// Failure      The status says what is wrong.
#pragma once

#include "programs/dashboard/api.h"

namespace banyan::dashboard {

class Pages {
 public:
  static constexpr std::size_t kBrowsersMax = 64, kBodyBytesMax = std::size_t{4} << 20U;

  Pages(Desk& desk, Access& access);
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

  Desk& desk_;
  Access& access_;
  http::Server server_;
  TimerId heartbeat_ = TimerId::none;
};

}  // namespace banyan::dashboard
