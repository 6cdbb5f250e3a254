#include "programs/proxy/links/server_log.h"

#include <fmt/core.h>

namespace banyan::proxy {

bool ServerLog::note(const std::string& pool, const client::ServerEvent& event, bool is_of_pool,
                     Instant now) {
  const std::scoped_lock lock(mutex_);
  const bool was_lost = states_[{pool, event.server.to_string()}].is_lost;
  const std::string news = apply(pool, event, is_of_pool, now);
  if (news.empty()) return false;
  env_.write_log_line(
      fmt::format("banyan-proxy: pool {}: server {} {}\n", pool, event.server.to_string(), news));
  return event.kind != client::ServerEvent::Kind::lost || !was_lost;
}

void ServerLog::note_knowledge(const std::string& pool, bool knows_all) {
  const std::scoped_lock lock(mutex_);
  if (knows_all ? ignorant_.erase(pool) == 0 : !ignorant_.insert(pool).second) return;
  env_.write_log_line(
      fmt::format("banyan-proxy: pool {}: {}\n", pool,
                  knows_all ? "the proxy now knows all its servers" : kKnowsOnlyUrl));
}

std::string ServerLog::apply(const std::string& pool, const client::ServerEvent& event,
                             bool is_of_pool, Instant now) {
  using Kind = client::ServerEvent::Kind;
  State& state = states_[{pool, event.server.to_string()}];
  switch (event.kind) {
    case Kind::lost: {
      const bool is_new = state.error.set(event.detail, now);
      if (!std::exchange(state.is_lost, true)) return "is unreachable: " + state.error.cause();
      return is_new ? "still cannot be reached: " + state.error.cause() : "";
    }
    case Kind::refused:
      if (!is_of_pool || (state.has_client_logins && event.detail.starts_with("NOAUTH"))) break;
      state.is_lost = false;
      return state.error.set(event.detail, now) ? "refuses the proxy: " + state.error.cause() : "";
    case Kind::answers: {
      const bool was_lost = std::exchange(state.is_lost, false);
      state.has_client_logins = state.has_client_logins || !is_of_pool;
      const bool is_settled = was_lost || is_of_pool || state.error.cause().starts_with("NOAUTH");
      if (!is_settled || !state.error.clear()) break;
      return was_lost ? "is reachable again" : "no longer refuses the proxy";
    }
    case Kind::ejected:
      if (std::exchange(state.is_ejected, true)) break;
      return "is ejected from the ring; other servers take its keys";
    case Kind::put_back:
      return std::exchange(state.is_ejected, false) ? "is back in the ring" : "";
    case Kind::replaced:
      states_[{pool, event.detail}].is_replaced = false;
      if (std::exchange(state.is_replaced, true)) break;
      return "is replaced as the primary by " + event.detail;
  }
  return {};
}

std::string ServerLog::review(const std::string& pool, std::span<client::Router* const> routers,
                              Instant now) {
  std::vector<FailingLink> links;
  std::set<std::string> seen;
  for (client::Router* const router : routers) {
    for (const client::Router::Peer& peer : router->peers()) {
      FailingLink link{"proxy", peer.server->address().to_string(), peer.group, {}};
      if (!seen.insert(link.peer).second) continue;
      {
        const std::scoped_lock lock(mutex_);
        const auto state = states_.find({pool, link.peer});
        if (state == states_.end() || !state->second.error.is_set()) continue;
        link.error = state->second.error;
      }
      router->try_again(*peer.server);
      links.push_back(std::move(link));
    }
  }
  return link_error_lines(links, now);
}

}  // namespace banyan::proxy
