#include "client/roles.h"

#include "base/check.h"

namespace banyan::client {
namespace {

// A replaced primary that is still alive sends its outstanding replies within this time.
constexpr Duration kGrace = 200ms, kGraceIfSilent = 20ms;

}  // namespace

void Roles::doubt(Group& group) {
  CHECK(group.has_alternatives || !group.is_in_doubt);
  if (!group.has_alternatives || group.is_retired || std::exchange(group.is_in_doubt, true)) return;
  tick_.ring_by(loop_.now());
}

void Roles::set_primary(Group& group, Server& server) {
  owner_.on_route_changed();
  Server* const before = std::exchange(group.primary, &server);
  group.is_in_doubt = false;
  if (before != &server) {
    if (group.failovers > 0 || before != nullptr) {
      group.replaced_at = loop_.now();
      owner_.on_tracking_lost();
    }
    if (group.failovers++ > 0) {
      server.renew();
      owner_.on_renewed(server);
    }
    if (before != nullptr) {
      group.replaced[before] = group.epoch;
      group.replicas.push_back(before);
      before->is_unproven = true;
      on_replaced(*before, server);
    }
    std::erase_if(replaced_, [&](const auto& each) { return each.first == &server; });
    std::erase(group.replicas, &server);
    group.samples.clear();
    server.group = &group;
  }
  owner_.on_route_available();
}

void Roles::on_replaced(Server& before, const Server& successor) {
  const Instant end = loop_.now() + (before.is_silent ? kGraceIfSilent : kGrace);
  replaced_.emplace_back(&before, end);
  tick_.ring_by(end);
  owner_.on_replaced(before);
  owner_.events().report(ServerEvent::Kind::replaced, before, successor.address().to_string());
}

void Roles::set_replicas(Group& group, const std::vector<Address>& addresses) {
  group.replicas.clear();
  for (const Address& address : addresses) {
    Server& server = servers_.data_server_at(address);
    const bool leads_another = server.group != nullptr && server.group != &group &&
                               !server.group->is_retired && server.group->primary == &server;
    if (&server == group.primary || leads_another) continue;
    server.group = &group;
    group.replicas.push_back(&server);
  }
}

void Roles::close_replaced(Instant now) {
  std::vector<Server*> due;
  std::erase_if(replaced_, [&](const auto& each) {
    if (each.second > now) return false;
    due.push_back(each.first);
    return true;
  });
  for (Server* server : due) server->close_silent(Error(Errc::closed, "the primary was replaced"));
}

}  // namespace banyan::client
