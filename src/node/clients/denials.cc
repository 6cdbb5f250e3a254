#include "node/clients/denials.h"

#include "dispatch/handlers.h"
#include "node/clients/access.h"
#include "node/clients/client_info.h"

namespace banyan::node {

namespace {

std::string describe(const commands::Session& session, bool has_connection) {
  const Connection* connection = has_connection ? connection_of(session) : nullptr;
  if (connection != nullptr) return describe_client(*connection, connection->worker().loop().now());
  return describe_client(session, {.flags = "b"}, session.last_used);
}

}  // namespace

void Denials::on_refused(const dispatch::Refusal& refusal) {
  add({.reason = refusal.reason,
       .context = refusal.context,
       .object = std::string(refusal.object),
       .user = std::string(user_name(refusal.session)),
       .client = describe(refusal.session, refusal.has_connection)});
}

void Denials::on_failed_login(const commands::Call& call, Bytes user, Bytes command) {
  const bool in_transaction = dispatch::dispatcher_of(call).transactions().is_running();
  add({.reason = users::DenialReason::authentication,
       .context =
           in_transaction ? users::DenialContext::transaction : users::DenialContext::top_level,
       .object = std::string(command),
       .user = std::string(user),
       .client = describe(call.session, true)});
}

void Denials::add(users::DenialEntry entry) {
  constexpr std::size_t kNameBytesMax = 4096;
  for (std::string* const name : {&entry.object, &entry.user})
    if (name->size() > kNameBytesMax) name->substr(0, kNameBytesMax).swap(*name);
  const UnixMs now = env_.unix_ms();
  with_log([&](users::DenialLog& log) { log.add(std::move(entry), now); });
}

}  // namespace banyan::node
