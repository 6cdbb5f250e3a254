#include "client/dedicated_sessions.h"

#include "base/check.h"

namespace banyan::client {

SessionId DedicatedSessions::open(Place place) {
  const SessionId id{++last_id_};
  sessions_[id] = {.place = place};
  return id;
}

const DedicatedSessions::Session& DedicatedSessions::get(SessionId id) const {
  const auto found = sessions_.find(id);
  CHECK(found != sessions_.end());
  return found->second;
}

void DedicatedSessions::connect(SessionId id, Server& server) {
  const auto found = sessions_.find(id);
  CHECK(found != sessions_.end() && found->second.server == nullptr);
  found->second.server = &server;
  found->second.link = &server.lease();
}

std::optional<DedicatedSessions::Session> DedicatedSessions::remove(SessionId id) {
  const auto node = sessions_.extract(id);
  if (node.empty()) return std::nullopt;
  return node.mapped();
}

void DedicatedSessions::on_link_lost(const Link& link) {
  for (auto& [id, session] : sessions_)
    if (session.link == &link) {
      session.is_broken = true;
      session.link = nullptr;
    }
}

void DedicatedSessions::break_if(const RouteTest& test) {
  for (auto& [id, session] : sessions_)
    if (session.link != nullptr && test(session.place, *session.server)) session.is_broken = true;
}

}  // namespace banyan::client
