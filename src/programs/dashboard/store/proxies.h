// Proxies: tracks which of the known proxies are running, for clients that look for one, and
// collects their figures.
//
// How it works  A proxy is known if the settings name it or if the record "proxies/HOST:PORT"
//               exists, whatever its contents. Each is sent PING every kInterval, and then INFO.
//               Twemproxy closes the connection at INFO, so a proxy that fails it is asked again
//               only after kInfoPause. The connections are renewed regularly, because an open one
//               does not show that a client could connect.
// Invariants    A proxy counts as running if it has answered the last PING, even with an error. The
//               draining state is kept by the proxy itself, so it ends when the proxy restarts.
// Threads       The event loop's thread.
// Failure       A proxy that does not answer is listed as "silent".
#pragma once

#include <map>

#include "operations/caller.h"
#include "operations/proxy_view.h"
#include "programs/dashboard/core/operations.h"
#include "programs/dashboard/store/store.h"

namespace banyan::dashboard {

class Proxies {
 public:
  static constexpr Duration kInterval = 1s, kInfoPause = 60s;

  Proxies(Loop& loop, Store& store, std::vector<std::string> given, const client::Login& login);
  ~Proxies();
  Proxies(const Proxies&) = delete;
  Proxies& operator=(const Proxies&) = delete;

  bool knows(const std::string& address) const { return proxies_.contains(address); }
  std::vector<ProxyView> views() const;
  // Returns {"running":["10.0.0.5:6390"],"silent":[]}. A draining proxy is in neither list.
  std::string list() const;

  void set_draining(const std::string& address, bool is_draining, Store::OnDone on_done);
  Caller& caller() { return caller_; }  // it has the login for proxies

  static std::string record_of(const std::string& address) { return "proxies/" + address; }

 private:
  struct Proxy {
    ProxyView view;
    bool is_asked = false;
    Instant info_due = {}, counted = {};
    std::optional<std::int64_t> requests = {};  // since its start, at the time `counted`
  };

  void look();
  void on_ping(Proxy& proxy, const Result<std::vector<resp::Value>>& replies);
  void on_info(Proxy& proxy, const Result<std::vector<resp::Value>>& replies);
  void ask(const std::string& address, const char* command, decltype(&Proxies::on_ping) handler);
  std::vector<std::string> in_state(ProxyView::State state) const;

  Loop& loop_;
  Store& store_;
  const std::vector<std::string> given_;
  Caller caller_;
  std::map<std::string, Proxy> proxies_;  // by address
  Instant reconnection_due_{};
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::dashboard
