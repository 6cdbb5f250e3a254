#include "programs/dashboard/store/proxies.h"

#include <set>

#include "json/writer.h"
#include "operations/answers.h"
#include "operations/surveyor.h"
#include "resp/info_text.h"

namespace banyan::dashboard {
namespace {

using ProxyState = ProxyView::State;
using ProxyReplies = Result<std::vector<resp::Value>>;

client::Deployment logging_in_with(const client::Login& login) {
  client::Deployment deployment;
  deployment.login = login;
  return deployment;
}

// Returns why the only command has failed, or an empty text.
std::string failure_of(const ProxyReplies& replies) {
  std::string text = !replies                      ? replies.error().describe()
                     : replies->front().is_error() ? replies->front().text
                                                   : "";
  if (text.ends_with('.')) text.pop_back();
  return text;
}

}  // namespace

Proxies::Proxies(Loop& loop, Store& store, std::vector<std::string> given,
                 const client::Login& login)
    : loop_(loop),
      store_(store),
      given_(std::move(given)),
      caller_(loop, logging_in_with(login), [](const std::string&) { return false; }) {
  look();
}

Proxies::~Proxies() { loop_.cancel(timer_); }

void Proxies::look() {
  std::set<std::string> known(given_.begin(), given_.end());
  const std::string prefix = record_of("");
  for (const auto& [name, record] : store_.records())
    if (name.starts_with(prefix)) known.insert(name.substr(prefix.size()));
  std::erase_if(proxies_, [&](const auto& entry) { return !known.contains(entry.first); });
  if (loop_.now() >= reconnection_due_) {
    caller_.close_idle();
    reconnection_due_ = loop_.now() + Surveyor::kTrialInterval;
  }
  for (const std::string& address : known) {
    Proxy& proxy = proxies_[address];
    proxy.view.address = address;
    if (!proxy.is_asked) ask(address, "PING", &Proxies::on_ping);
  }
  store_.publish_proxies(in_state(ProxyState::up));
  timer_ = loop_.call_after(kInterval, [this] { look(); });
}

void Proxies::ask(const std::string& address, const char* command,
                  decltype(&Proxies::on_ping) handler) {
  proxies_.at(address).is_asked = true;
  caller_.call(address, {{command}}, [this, address, handler](const ProxyReplies& replies) {
    const auto proxy = proxies_.find(address);
    if (proxy == proxies_.end()) return;
    proxy->second.is_asked = false;
    (this->*handler)(proxy->second, replies);
  });
}

void Proxies::on_ping(Proxy& proxy, const ProxyReplies& replies) {
  // Errc::custom means that the proxy has refused the login, so it runs.
  if (!replies && replies.error().code() != Errc::custom) {
    proxy = {.view = {.address = proxy.view.address,
                      .state = ProxyState::down,
                      .error = failure_of(replies)}};
  } else if (loop_.now() >= proxy.info_due) {
    ask(proxy.view.address, "INFO", &Proxies::on_info);
  }
}

void Proxies::on_info(Proxy& proxy, const ProxyReplies& replies) {
  ProxyView& view = proxy.view;
  view.error = failure_of(replies);
  view.clients = view.requests_per_s = std::nullopt;
  if (!view.error.empty()) {
    if (view.state != ProxyState::draining) view.state = ProxyState::up;
    // A proxy that has answered INFO before has only failed this once.
    if (!std::exchange(proxy.requests, std::nullopt)) proxy.info_due = loop_.now() + kInfoPause;
    return;
  }
  const std::string& info = replies->front().text;
  const Facts facts = read_info(info);
  view.certificates = facts.certificates;
  view.state =
      resp::info_field(info, "proxy_draining") == "1" ? ProxyState::draining : ProxyState::up;
  view.clients = std::max<std::int64_t>(facts.clients, 1) - 1;  // without this dashboard
  const std::int64_t elapsed_ms = (loop_.now() - std::exchange(proxy.counted, loop_.now())) / 1ms;
  const std::optional<std::int64_t> before = std::exchange(proxy.requests, facts.commands);
  if (before && *before >= 0 && *before <= facts.commands && elapsed_ms > 0)
    view.requests_per_s = std::llround(static_cast<double>(facts.commands - *before) * 1000 /
                                       static_cast<double>(elapsed_ms));
}

void Proxies::set_draining(const std::string& address, bool is_draining, Store::OnDone on_done) {
  caller_.call(address, {{"PROXY", is_draining ? "DRAIN" : "RESUME"}},
               [on_done = std::move(on_done)](const ProxyReplies& replies) mutable {
                 const std::string failure = failure_of(replies);
                 on_done(failure.empty() ? Result<>() : fail(failure));
               });
}

std::vector<ProxyView> Proxies::views() const {
  std::vector<ProxyView> all;
  for (const auto& [address, proxy] : proxies_) all.push_back(proxy.view);
  return all;
}

std::vector<std::string> Proxies::in_state(ProxyState state) const {
  std::vector<std::string> found;
  for (const auto& [address, proxy] : proxies_)
    if (proxy.view.state == state) found.push_back(address);
  return found;
}

std::string Proxies::list() const {
  std::vector<std::string> silent;
  for (const auto& [address, proxy] : proxies_)
    if (proxy.view.state == ProxyState::waiting || proxy.view.state == ProxyState::down)
      silent.push_back(address);
  return json::write_object({{"running", in_state(ProxyState::up)}, {"silent", silent}});
}

}  // namespace banyan::dashboard
