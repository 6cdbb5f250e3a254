#include "programs/proxy/core/login.h"

#include "base/check.h"

namespace banyan::proxy {
namespace {

// Compares in constant time: every wrong password of the right length takes equally long.
bool is_same_secret(Bytes a, Bytes b) {
  if (a.size() != b.size()) return false;
  unsigned difference = 0;
  for (std::size_t i = 0; i < a.size(); ++i)
    difference |= static_cast<unsigned char>(a[i]) ^ static_cast<unsigned char>(b[i]);
  return difference == 0;
}

}  // namespace

Login::Login(Backends& pool, const Connection& connection)
    : worker_(connection.worker()),
      pool_(pool),
      is_logged_in_(!needs_login()),
      access_(pool.first_access()) {
  backend_ = &pool_.find(access_);
  ++backend_->sessions;
  const Common& common = worker_.common();
  const SharedUsers& users = worker_.users();
  if (!common.operation.has_limits() && users == nullptr) return;
  guard_ = std::make_unique<Guard>(*common.meters, common.operation, common.user_file.get());
  guard_->set_address(connection.stream().peer().host, worker_.loop().now());
  if (users != nullptr) guard_->set_user(users->default_user());
  update_user_limits();
}

Login::~Login() {
  CHECK(backend_->sessions > 0);
  if (access_.is_tracking()) backend_->router.set_tracker(nullptr);
  --backend_->sessions;
}

void Login::switch_to(const Access& access, client::Tracker& tracker) {
  CHECK(backend_->sessions > 0);
  const bool has_tracked = access_.is_tracking();
  if (has_tracked) backend_->router.set_tracker(nullptr);
  --backend_->sessions;
  access_ = access;
  backend_ = &pool_.find(access_);
  ++backend_->sessions;
  if (access_.is_tracking()) {
    backend_->router.set_tracker(&tracker);
    // The servers track keys by connection, and the client has read over other connections.
    if (has_tracked) tracker.on_forgotten();
  }
  update_user_limits();
}

void Login::follow_default_database() {
  if (!has_selected_) access_.database = pool_.first_access().database;
}

Bytes Login::user() const {
  if (guard_ != nullptr && guard_->user() != nullptr) return guard_->user()->name;
  return access_.user.empty() ? "default" : Bytes(access_.user);
}

bool Login::is_checked_by_servers() const {
  return worker_.users() == nullptr && pool_.pool().password.empty();
}

bool Login::log_in(Bytes user, Bytes password, Access& access) {
  const bool is_default = user.empty() || user == "default";
  access.pin = pool_.pool().pin_of(is_default ? "default" : user);
  if (worker_.users() != nullptr) return log_in_from_file(user, password);
  if (is_checked_by_servers()) {
    // An Access without a user and a password stands for the pool's own login, which every client
    // starts with.
    access.user = is_default && password.empty() ? "default" : user;
    access.password = password;
    return true;
  }
  if (!is_default || !is_same_secret(password, pool_.pool().password)) return false;
  is_logged_in_ = true;
  return true;
}

void Login::log_out() {
  is_logged_in_ = !needs_login();
  if (const SharedUsers& users = worker_.users()) guard_->set_user(users->default_user());
}

bool Login::follow_users(const users::Users& users) {
  CHECK(guard_ != nullptr && guard_->user() != nullptr);
  const auto later = users.find(user());
  if (later == nullptr || !(later->rights() == guard_->user()->rights())) return false;
  guard_->set_user(later);
  return true;
}

bool Login::restore(bool is_logged_in, Bytes user) {
  is_logged_in_ = is_logged_in;
  // A client that has not logged in keeps the user of a new connection, even if that is disabled.
  if (const SharedUsers& users = worker_.users(); users != nullptr && is_logged_in) {
    const auto found = users->find(user);
    if (found == nullptr || !found->rights().is_on()) return false;
    guard_->set_user(found);
  }
  update_user_limits();
  return true;
}

bool Login::needs_login() const {
  if (const SharedUsers& users = worker_.users()) return users->needs_password();
  return !pool_.pool().password.empty();
}

bool Login::log_in_from_file(Bytes name, Bytes password) {
  CHECK(guard_ != nullptr);
  const auto user = worker_.users()->find(name.empty() ? users::kDefaultName : name);
  if (user == nullptr || !user->rights().is_on() || !user->rights().is_password(password))
    return false;
  guard_->set_user(user);
  update_user_limits();
  is_logged_in_ = true;
  return true;
}

void Login::update_user_limits() {
  if (guard_ != nullptr) guard_->set_user_name(user(), worker_.loop().now());
}

}  // namespace banyan::proxy
