// Access: users, their passwords, and what each of them may do.
//
// Vocabulary   A *role* includes those before it. Users are lines of a file:
//                  ann look secret
//                  bob operate #<SHA-256 of the password, in hex>
// Invariants   Without users, only requests that name this machine as their host are answered: a
//              page of another site, whose name was made to lead here, reads nothing. A request
//              that may change something has a body that is declared as JSON, which a page of
//              another site cannot send.
//              After kWrongMax wrong logins, an address gets no answer for kLockTime, not even for
//              a right one.
// Threads      The loop's.
// Failure      The response says what is wrong.
#pragma once

#include <expected>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/env.h"
#include "http/request.h"

namespace banyan::dashboard {

enum class Role : std::uint8_t {
  look,     // how the servers are
  read,     // also keys and values
  edit,     // also change them
  operate,  // also change the servers
};
const char* name_of(Role role);

struct User {
  std::string name;
  Role role;
  std::string digest = {};  // SHA-256 of the password, in hex
};
User make_user(std::string name, Role role, Bytes password);
Result<std::vector<User>> read_users(Bytes text);

class Access {
 public:
  static constexpr int kWrongMax = 10;
  static constexpr Duration kLockTime = 1min;
  static constexpr std::size_t kAddressesMax = 1000;

  using OnLocked = std::function<void(const std::string& user, const std::string& from)>;
  // `local`: what everybody on this machine may do while there are no `users`.
  Access(std::vector<User> users, Role local, OnLocked on_locked)
      : users_(std::move(users)), local_{"local", local}, on_locked_(std::move(on_locked)) {}

  std::expected<const User*, http::Response> admit(const http::Request& request,
                                                   const Address& from, Instant now);

 private:
  struct Wrong {
    int count = 0;  // of different logins: browsers repeat theirs
    std::string last = {};
    Instant until{};  // it is locked, or these are forgotten
  };

  const User* find_user(Bytes name, Bytes password) const;
  http::Response refuse(const http::Request& request, Bytes user, const std::string& from,
                        Instant now);

  const std::vector<User> users_;
  const User local_;
  const OnLocked on_locked_;
  std::map<std::string, Wrong> wrong_;  // by address, without its port
};

}  // namespace banyan::dashboard
