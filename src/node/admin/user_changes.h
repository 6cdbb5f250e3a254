// Changes of users, and what they mean for connected clients and for the settings.
//
// Invariants   A client whose user was removed is closed, as is a subscriber whose user may not
//              listen to its channels any more. Other clients have the new rights from their next
//              command on. Without an ACL file, the settings' `user` lines say what the users may
//              do, for CONFIG REWRITE.
// Threads      Alone on the node.
#pragma once

#include "node/node.h"
#include "users/user_lines.h"

namespace banyan::node {

// Loads the users at the start. It applies the password of the default user first, and then the
// `user` lines or the ACL file.
Result<> load_users(Node& node);
// The setting `requirepass` was changed.
void follow_password(Node& node);

// The changes that one command makes.
class UserChanges {
 public:
  // `client` sent the command. `by` is the dispatcher of the worker that runs it.
  UserChanges(Node& node, dispatch::Dispatcher& by, std::uint64_t client)
      : node_(node), by_(by), client_(client) {}

  void set(Bytes name, users::Rights rights);
  bool remove(Bytes name);
  // The users that have the role get its new rights.
  void set_role(Bytes name, users::Rights role);
  bool remove_role(Bytes name);  // no user may have it
  // Replaces all roles and users, for ACL LOAD. Clients of users that have changed are closed too.
  void replace_all(users::Definitions read);

  // Whether the client that sent the command must be closed after its reply.
  bool closes_client() const { return closes_client_; }

 private:
  void close_subscribers(const users::User& user, const users::Rights& rights);
  void close_clients_of(const users::User& user);

  Node& node_;
  dispatch::Dispatcher& by_;
  std::uint64_t client_;
  bool closes_client_ = false;
};

// Any thread. The error names the file.
Result<std::string> read_acl_text(Files& files, const std::string& path);

}  // namespace banyan::node
