// CLIENT INFO, LIST, KILL, UNBLOCK. All but INFO run alone on the node, so they may access the
// connections of all workers.
#include <algorithm>
#include <optional>

#include <fmt/core.h>

#include "dispatch/handlers.h"
#include "node/clients/access.h"
#include "node/clients/all_workers.h"
#include "node/clients/client_handlers.h"
#include "node/clients/client_info.h"
#include "node/replication/replication.h"

namespace banyan::node {

using commands::Call;
using commands::Session;

namespace {

enum class ClientType : std::uint8_t { normal, replica, primary, pubsub };

Result<ClientType> parse_type(Bytes word) {
  if (equals_ignoring_case(word, "normal")) return ClientType::normal;
  if (equals_ignoring_case(word, "slave")) return ClientType::replica;
  if (equals_ignoring_case(word, "replica")) return ClientType::replica;
  if (equals_ignoring_case(word, "master")) return ClientType::primary;
  if (equals_ignoring_case(word, "pubsub")) return ClientType::pubsub;
  return fail(fmt::format("Unknown client type '{}'", word));
}

// A connected peer: exactly one of the three pointers is set.
struct ConnectedPeer {
  ClientType type;
  const Session* session;
  Connection* client = nullptr;
  const Feed* replica = nullptr;
  const Upstream* primary = nullptr;

  Address local() const {
    if (client != nullptr) return client->local();
    return replica != nullptr ? replica->local() : primary->local();
  }
};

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

// The filters of CLIENT KILL; a client must match all of them.
struct KillFilter {
  std::uint64_t id = 0;  // 0 = any, and so for the others
  std::optional<Bytes> address, local_address, user;
  std::optional<ClientType> type;
  std::int64_t age_seconds_min = 0;
  bool skips_self = true;

  bool matches(const ConnectedPeer& peer, Instant now) const {
    const Session& session = *peer.session;
    if (id != 0 && session.id != id) return false;
    if (address && session.peer != *address) return false;
    if (local_address && peer.local().to_string() != *local_address) return false;
    if (user && user_name(session) != *user) return false;
    if (type && peer.type != *type) return false;
    const auto age = std::chrono::floor<std::chrono::seconds>(now - session.created);
    return age_seconds_min == 0 || age.count() >= age_seconds_min;
  }
};

Result<std::int64_t> positive(Bytes word, std::string_view not_positive,
                              std::string_view no_number) {
  const auto value = parse_int(word);
  if (!value) return fail(std::string(no_number));
  if (*value < 1) return fail(std::string(not_positive));
  return *value;
}

Result<> parse_option(const users::Users& users, Bytes name, Bytes value, KillFilter& filter) {
  if (equals_ignoring_case(name, "id")) {
    constexpr std::string_view kError = "client-id should be greater than 0";
    TRY(const std::int64_t id, positive(value, kError, kError));
    filter.id = static_cast<std::uint64_t>(id);
  } else if (equals_ignoring_case(name, "type")) {
    TRY(filter.type, parse_type(value));
  } else if (equals_ignoring_case(name, "addr")) {
    filter.address = value;
  } else if (equals_ignoring_case(name, "laddr")) {
    filter.local_address = value;
  } else if (equals_ignoring_case(name, "user")) {
    if (users.find(value) == nullptr) return fail(fmt::format("No such user '{}'", value));
    filter.user = value;
  } else if (equals_ignoring_case(name, "maxage")) {
    TRY(filter.age_seconds_min, positive(value, "maxage should be greater than 0",
                                         "maxage is not an integer or out of range"));
  } else if (equals_ignoring_case(name, "skipme") && equals_ignoring_case(value, "yes")) {
    filter.skips_self = true;
  } else if (equals_ignoring_case(name, "skipme") && equals_ignoring_case(value, "no")) {
    filter.skips_self = false;
  } else {
    return fail(Errc::syntax);
  }
  return {};
}

Result<KillFilter> parse_filter(const Call& call) {
  KillFilter filter;
  if (call.size() == 3) {
    filter.address = call.arg(2);
    filter.skips_self = false;
    return filter;
  }
  for (std::size_t i = 2; i < call.size(); i += 2) {
    if (i + 1 == call.size()) return fail(Errc::syntax);
    TRY_DO(parse_option(node_of(call).shared().users, call.arg(i), call.arg(i + 1), filter));
  }
  return filter;
}

// Kills the links to our replicas and our primary, which belong to the main worker.
void kill_link(Node& node, const dispatch::Dispatcher& by, const ConnectedPeer& link) {
  if (link.primary != nullptr && by.worker() == 0)
    return node.replication().kill_link();  // whatever comes next in a transaction finds it gone
  node.env().main_loop().post([&node, feed = link.replica == nullptr ? 0 : link.replica->id()] {
    const Worker::Inside inside(node.main_worker());
    if (feed == 0) return node.replication().kill_link();
    if (Feed* const found = node.replication().replicas().find(feed))
      found->close("killed by a client");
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
  Node& node = node_of(call);
  if (call.size() > 3 && call.is(2, "id")) {
    for (std::size_t i = 3; i < call.size(); ++i) {
      const auto id = parse_int(call.arg(i));
      if (!id) return fail("Invalid client ID");
      if (*id <= 0) continue;
      for (const ConnectedPeer& peer : peers_with(node, static_cast<std::uint64_t>(*id)))
        describer.add(peer);
    }
  } else if (call.size() == 4 && call.is(2, "type")) {
    TRY(const ClientType type, parse_type(call.arg(3)));
    for (const ConnectedPeer& peer : all_peers(node))
      if (peer.type == type) describer.add(peer);
  } else if (call.size() == 2) {
    for (const ConnectedPeer& peer : all_peers(node)) describer.add(peer);
  } else {
    return fail(Errc::syntax);
  }
  call.reply.verbatim("txt", describer.text());
  return {};
}

Result<> client_kill(Call& call) {
  TRY(ClientSession * self, client_of(call));
  TRY(const KillFilter filter, parse_filter(call));
  const Instant now = self->connection->worker().loop().now();
  std::int64_t killed = 0;
  Node& node = node_of(call);
  for (const ConnectedPeer& peer : filter.id != 0 ? peers_with(node, filter.id) : all_peers(node)) {
    const bool is_self = peer.client == self->connection;
    if ((is_self && filter.skips_self) || !filter.matches(peer, now)) continue;
    ++killed;
    if (is_self) {
      self->close_after_reply = true;
    } else {
      kill(node, dispatch::dispatcher_of(call), peer);
    }
  }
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
