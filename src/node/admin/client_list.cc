// CLIENT INFO, LIST, KILL, UNBLOCK. All but INFO run alone on the node, so they may access the
// connections of all workers.
#include <algorithm>
#include <optional>

#include <fmt/core.h>

#include "dispatch/handlers.h"
#include "node/admin/client_filter.h"
#include "node/clients/access.h"
#include "node/clients/all_workers.h"
#include "node/clients/client_handlers.h"
#include "node/clients/client_info.h"
#include "node/replication/replication.h"

namespace banyan::node {

using commands::Call;
using commands::Session;

namespace {

ConnectedPeer peer_of(Connection& client) {
  const auto type = client.is_subscribed() ? ClientType::pubsub : ClientType::normal;
  return {.type = type, .session = &client.session(), .client = &client};
}

// All links to replicas and primaries.
std::vector<ConnectedPeer> all_links(Node& node) {
  std::vector<ConnectedPeer> all;
  for (const auto& [id, feed] : node.replication().replicas().all())
    all.push_back({ClientType::replica, &feed->session(), nullptr, feed.get()});
  const Upstream& upstream = node.replication().upstream();
  if (upstream.is_connected())
    all.push_back(
        {.type = ClientType::primary, .session = &upstream.session(), .primary = &upstream});
  return all;
}

// The oldest first.
std::vector<ConnectedPeer> all_peers(Node& node) {
  std::vector<ConnectedPeer> all = all_links(node);
  for (const auto& worker : node.workers())
    for (const auto& [id, client] : worker->connections())
      if (!client->is_closing()) all.push_back(peer_of(*client));
  std::ranges::sort(all, {}, [](const ConnectedPeer& peer) { return peer.session->id; });
  return all;
}

Connection* find_client(Node& node, std::uint64_t id) {
  for (const auto& worker : node.workers()) {
    Connection* connection = worker->find(id);
    if (connection != nullptr && !connection->is_closing()) return connection;
  }
  return nullptr;
}

// One or none.
std::vector<ConnectedPeer> peers_with(Node& node, std::uint64_t id) {
  if (Connection* client = find_client(node, id)) return {peer_of(*client)};
  std::vector<ConnectedPeer> links = all_links(node);
  std::erase_if(links, [id](const ConnectedPeer& link) { return link.session->id != id; });
  return links;
}

// Writes the lines of CLIENT LIST and INFO. Knows which client is asking.
class Describer {
 public:
  Describer(const Call& call, ClientSession& self)
      : self_(self), now_(self.connection->worker().loop().now()) {
    self.last_command = call.spec.name;
    for (const Bytes word : call.words) argument_bytes_ += word.size();
  }
  void add(const Connection& client) {
    const bool is_self = &client == self_.connection;
    text_ += describe_client(client, now_, is_self ? argument_bytes_ : 0) + '\n';
  }
  void add(const ConnectedPeer& peer) {
    if (peer.client != nullptr) return add(*peer.client);
    text_ += peer.replica != nullptr ? peer.replica->describe(now_) : peer.primary->describe(now_);
    text_ += '\n';
  }
  const std::string& text() const { return text_; }

 private:
  const ClientSession& self_;
  Instant now_;
  std::size_t argument_bytes_ = 0;
  std::string text_;
};

std::vector<ConnectedPeer> matching_peers(Node& node, const ClientFilter& filter,
                                          const Connection* skipped) {
  std::vector<ConnectedPeer> peers =
      filter.ids.empty() ? all_peers(node) : std::vector<ConnectedPeer>();
  for (const std::uint64_t id : filter.ids)
    for (const ConnectedPeer& peer : peers_with(node, id)) peers.push_back(peer);
  std::erase_if(peers, [&](const ConnectedPeer& peer) {
    return (skipped != nullptr && peer.client == skipped) || !filter.matches(peer);
  });
  return peers;
}

// Kills the links to our replicas and our primary, which belong to the main worker.
void kill_link(Node& node, const dispatch::Dispatcher& by, const ConnectedPeer& link) {
  if (link.primary != nullptr && by.worker() == 0)
    return node.replication().kill_link();  // whatever comes next in a transaction finds it gone
  node.env().main_loop().post([&node, feed = link.replica == nullptr ? 0 : link.replica->id()] {
    const Worker::Inside inside(node.main_worker());
    if (feed == 0) return node.replication().kill_link();
    if (Feed* const found = node.replication().replicas().find(feed))
      found->close("closed by CLIENT KILL");
  });
}

void kill(Node& node, dispatch::Dispatcher& by, const ConnectedPeer& peer) {
  peer.client != nullptr ? kill_client(by, *peer.client) : kill_link(node, by, peer);
}

}  // namespace

bool close_clients(Node& node, dispatch::Dispatcher& by, std::uint64_t self,
                   const IsMeant& is_meant) {
  bool is_self_meant = false;
  for (const ConnectedPeer& peer : all_peers(node)) {
    if (!is_meant(*peer.session)) continue;
    if (peer.session->id == self) {
      is_self_meant = true;
    } else {
      kill(node, by, peer);
    }
  }
  return is_self_meant;
}

std::string list_clients(Node& node) {
  const Instant now = node.main_worker().loop().now();
  std::string text;
  for (const ConnectedPeer& peer : all_peers(node)) {
    if (peer.client != nullptr) {
      text += describe_client(*peer.client, now);
    } else {
      text += peer.replica != nullptr ? peer.replica->describe(now) : peer.primary->describe(now);
    }
    text += '\n';
  }
  return text;
}

Result<> client_info(Call& call) {
  TRY(ClientSession * self, client_of(call));
  Describer describer(call, *self);
  describer.add(*self->connection);
  call.reply.verbatim("txt", describer.text());
  return {};
}

Result<> client_list(Call& call) {
  TRY(ClientSession * self, client_of(call));
  Describer describer(call, *self);
  TRY(const ClientFilter filter,
      ClientFilter::parse(call, self->connection->worker().loop().now()));
  const Connection* const skipped = filter.skips_self.value_or(false) ? self->connection : nullptr;
  for (const ConnectedPeer& peer : matching_peers(node_of(call), filter, skipped))
    describer.add(peer);
  call.reply.verbatim("txt", describer.text());
  return {};
}

Result<> client_kill(Call& call) {
  TRY(ClientSession * self, client_of(call));
  ClientFilter filter;
  if (call.size() == 3) {
    filter.skips_self = false;
    filter.conditions.emplace_back(
        [&](const ConnectedPeer& peer) { return peer.session->peer == call.arg(2); });
  } else {
    TRY(filter, ClientFilter::parse(call, self->connection->worker().loop().now()));
  }
  std::ranges::sort(filter.ids);
  filter.ids.erase(std::unique(filter.ids.begin(), filter.ids.end()), filter.ids.end());
  std::int64_t killed = 0;
  Node& node = node_of(call);
  const Connection* const skipped = filter.skips_self.value_or(true) ? self->connection : nullptr;
  for (const ConnectedPeer& peer : matching_peers(node, filter, skipped)) {
    const bool is_self = peer.client == self->connection;
    ++killed;
    if (is_self) {
      self->close_after_reply = true;
    } else {
      kill(node, dispatch::dispatcher_of(call), peer);
    }
  }
  if (node.replication().was_just_demoted() && call.size() == 4 &&
      equals_ignoring_case(call.arg(2), "type") && equals_ignoring_case(call.arg(3), "normal"))
    node.policy().dismissed_clients_at = self->connection->worker().loop().now();
  if (call.size() > 3) {
    call.reply.integer(killed);
  } else if (killed == 0) {
    return fail("No such client");
  } else {
    call.reply.ok();
  }
  return {};
}

Result<> client_unblock(Call& call) {
  Unblock how = Unblock::timeout;
  if (call.size() > 4) return too_many_arguments(call);
  if (call.size() == 4 && call.is(3, "error")) {
    how = Unblock::error;
  } else if (call.size() == 4 && !call.is(3, "timeout")) {
    return fail("CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
  }
  TRY(const std::int64_t id, call.int_arg(2));
  Connection* client =
      id > 0 ? find_client(node_of(call), static_cast<std::uint64_t>(id)) : nullptr;
  bool was_blocked = false;
  if (client != nullptr) {
    ClientSession& session = client->session();
    was_blocked = dispatch::dispatcher_of(call).waiting().end(
        session, how == Unblock::error ? dispatch::WaitEnd::error : dispatch::WaitEnd::timeout);
    if (session.unblock != nullptr) {
      std::exchange(session.unblock, nullptr)(how);
      was_blocked = true;
    }
  }
  call.reply.integer(was_blocked ? 1 : 0);
  return {};
}

}  // namespace banyan::node
