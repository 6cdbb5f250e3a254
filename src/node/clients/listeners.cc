#include "node/clients/listeners.h"

namespace banyan::node {

Result<> Listeners::open_one(const Address& at, const config::Network& network, bool is_encrypted,
                             Fresh& into) {
  Loop::ListenOptions options{.backlog = network.backlog,
                              .unix_permissions = network.unix_socket_permissions,
                              .is_encrypted = is_encrypted,
                              .needs_certificate = whom_ == For::nodes,
                              .is_for_clients = whom_ != For::nodes};
  if (is_encrypted)
    options.on_refused = [this](const Error& why, const Address& peer, const Address& local) {
      on_refused(why, peer, local);
    };
  TRY(std::unique_ptr<Listener> listener,
      loop_.listen(at, std::move(options),
                   [this](std::unique_ptr<Stream> s) { on_accept_(std::move(s)); }));
  into.push_back(std::move(listener));
  return {};
}

// Load balancers look whether a port is open and say nothing: that is no news.
void Listeners::on_refused(const Error& why, const Address& peer, const Address& local) {
  logger_.write(why.code() == Errc::closed ? LogLevel::verbose : LogLevel::warning,
                fmt::format("Cannot accept a connection from {}: {} (addr={} laddr={})",
                            whom_ == For::nodes ? "a cluster node" : "a client", why.text(),
                            peer.to_string(), local.to_string()));
}

Result<> Listeners::open_port(std::uint16_t port, const config::Network& network, bool is_encrypted,
                              Fresh& into) {
  if (port == 0) return {};
  const char* const kind = is_encrypted ? "tls" : "tcp";
  std::size_t bound = 0;
  for (const std::string& name : network.bind) {
    const bool optional = name.starts_with('-');
    const std::string host = optional ? name.substr(1) : name;
    const Result<> opened = open_one(Address{host, port, {}}, network, is_encrypted, into);
    if (opened) {
      ++bound;
      continue;
    }
    if (optional) continue;
    logger_.warning("Cannot listen on {}:{}: {}", host, port, opened.error().text());
    return fail(
        fmt::format("Failed listening on port {} ({}). Check 'bind', and whether another process "
                    "uses the port.",
                    port, kind));
  }
  if (bound == 0 && !network.bind.empty())
    return fail(
        fmt::format("Failed listening on port {} ({}). Check 'bind', and whether another process "
                    "uses the port.",
                    port, kind));
  return {};
}

Result<> Listeners::open(const config::Network& network, std::uint16_t tls_port) {
  Fresh fresh;
  listeners_.clear();  // addresses that are ours already must be free to be bound again
  TRY_DO(open_port(network.port, network, false, fresh));
  TRY_DO(open_port(tls_port, network, true, fresh));
  if (!network.unix_socket.empty()) {
    const Result<> opened = open_one(Address{{}, 0, network.unix_socket}, network, false, fresh);
    if (!opened) {
      logger_.warning("Cannot listen on the Unix socket: {}", opened.error().text());
      return fail("The Unix socket cannot be opened. Check the setting 'unixsocket'.");
    }
  }
  listeners_ = std::move(fresh);
  return {};
}

std::uint16_t Listeners::port() const {
  for (const auto& listener : listeners_)
    if (const Address at = listener->local(); at.path.empty()) return at.port;
  return 0;
}

}  // namespace banyan::node
