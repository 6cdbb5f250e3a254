// Login: who a client is, and which server connections it therefore uses: its user, its protocol
// version, its database, and the Backend that matches them.
//
// Vocabulary   The passwords are checked by one of three parties: the file of users if there is
//              one, otherwise the pool if it has a password, otherwise the servers.
// Invariants   The client is counted in Backend::sessions of exactly one backend, which keeps that
//              backend alive. If the proxy has a file of users, the client has a Guard with a user.
// Threads      Only the worker's thread uses it.
// Failure      A failed login keeps the current user.
#pragma once

#include <memory>

#include "programs/proxy/core/backends.h"
#include "programs/proxy/core/connection.h"
#include "programs/proxy/core/guard.h"

namespace banyan::proxy {

class Login {
 public:
  Login(Backends& pool, const Connection& connection);
  ~Login();
  Login(const Login&) = delete;
  Login& operator=(const Login&) = delete;

  // ---- The server connections.
  Backends& pool() const { return pool_; }
  Backend& backend() const { return *backend_; }
  client::Router& router() const { return backend_->router; }
  Channels& channels() const { return pool_.channels(access_); }
  const Access& access() const { return access_; }
  int protocol() const { return access_.protocol; }
  // Moves the client to the backend for `access`. If that access tracks keys, `tracker` receives
  // the invalidations. Commands call Client::enter(), which also updates the rest of the client.
  void switch_to(const Access& access, client::Tracker& tracker);
  // Whether the client has chosen its database with SELECT.
  bool has_selected() const { return has_selected_; }
  void set_selected(bool on) { has_selected_ = on; }
  // Unless it has, it gets the pool's current default. That takes effect with the next switch_to().
  void follow_default_database();

  // ---- The user.
  bool is_logged_in() const { return is_logged_in_; }
  Bytes user() const;
  // Returns null unless the proxy has limits or a file of users.
  Guard* guard() const { return guard_.get(); }
  // Returns true if the servers check the passwords and rights, and the proxy does not.
  bool is_checked_by_servers() const;
  // Returns false if the user or password is wrong. If the servers have to check them, they are
  // only stored in `access`, and the caller must try that access.
  bool log_in(Bytes user, Bytes password, Access& access);
  // Returns to the user of a new connection.
  void log_out();
  // Adopts a newly read file of users. Returns false if the client's user has changed or is gone.
  bool follow_users(const users::Users& users);
  // Adopts what a predecessor process has verified. Returns false if `user` is unknown or disabled.
  bool restore(bool is_logged_in, Bytes user);

 private:
  bool needs_login() const;
  bool log_in_from_file(Bytes name, Bytes password);
  void update_user_limits();

  WorkerContext& worker_;
  Backends& pool_;
  Backend* backend_ = nullptr;
  std::unique_ptr<Guard> guard_;
  bool is_logged_in_;
  bool has_selected_ = false;
  Access access_;
};

}  // namespace banyan::proxy
