#include "client/heartbeat.h"

#include <algorithm>

#include "client/group.h"

namespace banyan::client {
namespace {

constexpr Duration kBeat = 250ms, kProbeAfter = 200ms, kProbeTimeout = 2s;
// A connection is abandoned if PING gets no reply within this time. The timeout is shorter with a
// client-side cache, which may serve stale data in the meantime.
constexpr Duration kPingTimeout = 10s, kPingTimeoutOfCache = 3s;

bool is_member(const Server& server) {
  const Group* const group = server.group;
  return group != nullptr && !group->is_retired &&
         (group->primary == &server || std::ranges::count(group->replicas, &server) > 0);
}

}  // namespace

void Heartbeat::start() { beat_.ring_by(loop_.now() + kBeat); }

void Heartbeat::beat() {
  beat_.ring_by(loop_.now() + kBeat);
  const bool pings = ++beats_ % 2 == 0;
  for (Server* server : servers_.data_servers()) {
    const bool is_replaceable =
        server->is_used && is_member(*server) && server->group->has_alternatives;
    const Link* const link = server->shared_link();
    if (!is_replaceable) {
      if (server->is_silent && !server->is_probed) end_silence(*server);
    } else if (link != nullptr && link->is_silent(kProbeAfter)) {
      // A server that is too busy to accept one connection must not get a second one.
      if (link->is_open()) probe(*server);
      if (!std::exchange(server->is_silent, true)) tick_.ring_by(loop_.now());
    } else if (server->is_silent && server->is_pinged && (link == nullptr || link->is_open())) {
      probe(*server);  // the PING may be waiting on a connection that has been retired
    }
    if (!pings || server->is_backing_off() || server->has_refused()) continue;
    if ((is_replaceable && (link == nullptr || !link->is_owed_replies())) ||
        (tracks_keys_ && server->group != nullptr && server->is_reachable()))
      ping(*server);
  }
}

void Heartbeat::ping(Server& server) {
  if (std::exchange(server.is_pinged, true)) return;
  const Duration timeout = tracks_keys_ ? kPingTimeoutOfCache : kPingTimeout;
  owner_.ask_within(timeout, server, {{"PING"}}, [this, &server](const auto& answers) {
    server.is_pinged = false;
    if (answers || answers.error().code() != Errc::timed_out) return end_silence(server);
    if (!tracks_keys_) return;
    server.renew();
    owner_.on_tracking_lost();  // outstanding requests may keep the old connection open
    owner_.on_renewed(server);
  });
}

void Heartbeat::probe(Server& server) {
  if (server.is_backing_off() || std::exchange(server.is_probed, true)) return;
  owner_.probe(kProbeTimeout, server, [this, &server](const auto& answers) {
    server.is_probed = false;
    if (answers || answers.error().code() != Errc::timed_out || !is_member(server))
      return end_silence(server);
    if (!server.is_silent) return;  // only the probe's own connection was dead
    owner_.events().report(ServerEvent::Kind::lost, server, "it does not answer PING");
    // A replica has only reads outstanding, and another server can answer those.
    if (server.group->primary != &server) {
      const Error cause(Errc::closed, "it does not answer PING");
      server.close_shared(cause);
      server.close_silent(cause);  // the reads may be on a connection that a timeout has retired
    }
    // If the server's machine has failed, its idle connections are dead, even after it comes back.
    server.close_idle();
    if (!owner_.has_sent([&](Place, const Server& each) { return &each == &server; })) {
      server.renew();
      owner_.on_renewed(server);
    }
    if (!server.is_backing_off()) ping(server);
  });
}

void Heartbeat::end_silence(Server& server) {
  if (std::exchange(server.is_silent, false)) owner_.on_route_available();
}

}  // namespace banyan::client
