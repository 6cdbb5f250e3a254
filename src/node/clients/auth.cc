#include "node/clients/auth.h"

#include "node/clients/denials.h"

namespace banyan::node {

namespace {

// After this many failures, a client that guesses passwords must reconnect.
constexpr unsigned kFailedLoginsMax = 8;

void log_in(ClientSession& session, std::shared_ptr<const users::User> user) {
  session.authenticated = session.has_logged_in = true;
  session.user = std::move(user);
  session.failed_logins = 0;
}

void refresh(ClientSession& session, bool needs_password, Instant now) {
  const bool was_unauthenticated = !session.authenticated;
  session.authenticated = session.has_logged_in || !needs_password;
  if (!session.authenticated && !was_unauthenticated) session.unauthenticated_since = now;
}

}  // namespace

Result<> authenticate(const commands::Call& call, ClientSession& session, Bytes user,
                      Bytes password) {
  Node& node = node_of(call);
  const auto known = node.shared().users.find(user);
  if (known != nullptr && known->rights().is_on() && known->rights().is_password(password)) {
    log_in(session, known);
    return {};
  }
  denials_of(node).on_failed_login(call, user, call.arg(0));
  if (!session.authenticated && ++session.failed_logins >= kFailedLoginsMax)
    session.close_after_reply = true;
  return fail(Errc::custom, "WRONGPASS invalid username-password pair or user is disabled.");
}

bool log_in_as(Node& node, ClientSession& session, Bytes user) {
  const auto known = node.shared().users.find(user);
  if (known == nullptr || !known->rights().is_on()) return false;
  log_in(session, known);
  return true;
}

void log_in_by_certificate(Node& node, Connection& client) {
  const config::TlsClientUser wanted = node.settings().tls.client_user;
  if (wanted == config::TlsClientUser::off) return;
  CertifiedNames names = client.stream().certified_names();
  if (wanted == config::TlsClientUser::common_name) names.uris = {std::move(names.common_name)};
  (void)std::ranges::any_of(
      names.uris, [&](const std::string& name) { return log_in_as(node, client.session(), name); });
}

void reset_authentication(Node& node, ClientSession& session, Instant now) {
  session.user = node.shared().users.default_user();
  session.has_logged_in = !node.shared().users.needs_password();
  refresh(session, !session.has_logged_in, now);
}

void refresh_unauthenticated(Node& node) {
  for (const auto& worker : node.workers())
    for (const auto& [id, connection] : worker->connections())
      refresh(connection->session(), node.shared().users.needs_password(), worker->loop().now());
}

}  // namespace banyan::node
