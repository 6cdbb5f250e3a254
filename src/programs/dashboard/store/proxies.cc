#include "programs/dashboard/store/proxies.h"

#include <set>

#include "json/writer.h"

namespace banyan::dashboard {

Proxies::Proxies(Loop& loop, Store& store, std::vector<std::string> given)
    : loop_(loop),
      store_(store),
      given_(std::move(given)),
      caller_(loop, client::Deployment(), [](const std::string&) { return false; }) {
  look();
}

Proxies::~Proxies() { loop_.cancel(timer_); }

void Proxies::look() {
  std::set<std::string> known(given_.begin(), given_.end());
  const std::string prefix = record_of("");
  for (const auto& [name, record] : store_.records())
    if (name.starts_with(prefix)) known.insert(name.substr(prefix.size()));
  std::erase_if(proxies_, [&](const auto& entry) { return !known.contains(entry.first); });
  for (const std::string& address : known) {
    if (std::exchange(proxies_[address].is_asked, true)) continue;
    caller_.call(address, {{"PING"}}, [this, address](const auto& replies) {
      const auto proxy = proxies_.find(address);
      if (proxy == proxies_.end()) return;
      // `custom`: it wants a password.
      proxy->second = {.runs = replies || replies.error().code() == Errc::custom};
    });
  }
  store_.tell_proxies(running());
  timer_ = loop_.call_after(kInterval, [this] { look(); });
}

std::vector<std::string> Proxies::running() const {
  std::vector<std::string> found;
  for (const auto& [address, state] : proxies_)
    if (state.runs) found.push_back(address);
  return found;
}

std::string Proxies::list() const {
  std::vector<std::string> running, silent;
  for (const auto& [address, state] : proxies_) (state.runs ? running : silent).push_back(address);
  return json::write_object({{"running", running}, {"silent", silent}});
}

}  // namespace banyan::dashboard
