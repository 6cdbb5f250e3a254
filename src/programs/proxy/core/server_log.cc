#include "programs/proxy/core/server_log.h"

#include <fmt/core.h>

namespace banyan::proxy {

void ServerLog::note(const std::string& pool, const client::ServerEvent& event, Usage& usage) {
  const std::scoped_lock lock(mutex_);
  if (const std::string news = apply(pool, event, usage); !news.empty())
    env_.write_log_line(
        fmt::format("banyan-proxy: pool {}: server {} {}\n", pool, event.server.to_string(), news));
}

std::string ServerLog::apply(const std::string& pool, const client::ServerEvent& event,
                             Usage& usage) {
  using Kind = client::ServerEvent::Kind;
  State& state = states_[{pool, event.server.to_string()}];
  switch (event.kind) {
    case Kind::lost:
      if (std::exchange(state.is_lost, true)) break;
      ++usage.servers_lost;
      return "is unreachable: " + event.detail;
    case Kind::answers:
      return std::exchange(state.is_lost, false) ? "is reachable again" : "";
    case Kind::ejected:
      if (std::exchange(state.is_ejected, true)) break;
      ++usage.servers_ejected;
      return "is ejected from the ring; other servers take its keys";
    case Kind::put_back:
      return std::exchange(state.is_ejected, false) ? "is back in the ring" : "";
    case Kind::replaced:
      states_[{pool, event.detail}].is_replaced = false;
      if (std::exchange(state.is_replaced, true)) break;
      ++usage.primaries_replaced;
      return "is replaced as the primary by " + event.detail;
  }
  return {};
}

}  // namespace banyan::proxy
