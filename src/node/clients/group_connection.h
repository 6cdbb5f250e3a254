// Opens a connection on which this server asks another member of its group, as the user of
// replication.
//
// Threads   The main worker's.
// Failure   A refused login shows in the replies to the later commands.
#pragma once

#include "client/transport/connection.h"
#include "node/clients/login.h"
#include "node/clients/worker.h"
#include "node/node.h"
#include "protocols/replication/types.h"

namespace banyan::node {

inline std::unique_ptr<client::Connection> connect_to_member(Node& node,
                                                             const replication::Address& member,
                                                             client::ConnectionHandler& handler,
                                                             const resp::ReplyLimits& limits) {
  const config::Settings& settings = node.settings();
  auto connection = std::make_unique<client::Connection>(
      node.main_worker().loop(), Address{member.host, static_cast<std::uint16_t>(member.port), {}},
      handler,
      client::ConnectionSettings{.connect = node.connect_options(settings.tls.replication),
                                 .replies = limits});
  // A server that has never been a replica often lacks masterauth, but has the group's password.
  const std::string& password = settings.replication.primary_password.empty()
                                    ? settings.security.password
                                    : settings.replication.primary_password;
  if (!password.empty())
    connection->send(login_words(settings.replication.primary_user, password),
                     [](const resp::Value&) {});
  return connection;
}

}  // namespace banyan::node
