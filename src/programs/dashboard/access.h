// Access: decides which user, if any, a request comes from.
//
// Vocabulary   A *login* is the name and the password that a browser sends with each request. To
//              *verify* a login is slow, so it is done in the background, one login at a time, and
//              a right one is remembered. A browser cannot be told to forget a login, but it keeps
//              only the last one that was accepted. To log out, the page therefore gives it the
//              *void login*, which the path /logged-out accepts, and no other path.
// Invariants   Without accounts, only requests whose Host header names this machine are answered,
//              so a page of another site cannot read anything by DNS rebinding. A request that may
//              change something must declare its body as JSON, which a page of another site cannot
//              do. After kWrongMax wrong logins, all requests from an address are refused for
//              kLockTime, even with a correct login. A login counts as wrong while it waits to be
//              verified, and when it is rejected because too many are waiting. Otherwise the quick
//              answer to a remembered login would let an address test any number of passwords. No
//              password is kept after it has been verified.
// Threads      The event loop's thread.
// Failure      The response says what is wrong.
#pragma once

#include <deque>
#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/env.h"
#include "http/request.h"
#include "programs/dashboard/accounts.h"

namespace banyan::dashboard {

class Access {
 public:
  static constexpr int kWrongMax = 10;
  static constexpr Duration kLockTime = 1min;
  static constexpr std::size_t kAddressesMax = 1000;
  static constexpr std::size_t kWaitingMax = 32;  // requests whose logins are not verified yet

  struct Settings {
    Accounts accounts;
    Role local = Role::look;  // the role of local users if there are no accounts
    std::string secret;       // random; logins are remembered as digests with this key
    // Runs `work` on another thread, and then `done` on the loop.
    std::function<void(Task work, Task done)> offload;
    std::function<void(const std::string& user, const std::string& from)> on_locked;
  };
  using Admission = std::expected<const User*, http::Response>;
  using OnAdmission = std::move_only_function<void(const Admission& admission)>;

  explicit Access(Settings settings)
      : settings_(std::move(settings)), local_{"local", settings_.local} {}

  // Returns nothing if the login must be verified first. The caller then calls verify() at once.
  std::optional<Admission> admit(const http::Request& request, const Address& from, Instant now);
  void verify(const http::Request& request, const Address& from, Instant now, OnAdmission on_known);

 private:
  struct Attempt {
    std::string from;  // an address without its port
    std::string name, password;
    std::string digest;  // of the name and the password
    Instant time;
  };
  struct Verification {
    Attempt attempt;
    std::vector<OnAdmission> waiters = {};
    Result<const User*> user = nullptr;  // written in the background
  };
  struct Wrong {
    int count = 0;          // counts distinct logins, because browsers repeat theirs
    std::string last = {};  // the digest of the last login that was found wrong
    Instant until{};        // when the lock ends, or the count is reset
  };

  Attempt read_attempt(const http::Request& request, const Address& from, Instant now) const;
  std::optional<Admission> admit_login(const Attempt& attempt);
  Verification* find_verification(const Attempt& attempt);
  void verify_next();
  void on_verified();
  Wrong& count_wrong(const Attempt& attempt);

  const Settings settings_;
  const User local_;
  std::map<std::string, const User*> remembered_;  // by the digest of the login
  std::map<std::string, Wrong> wrong_;             // by address
  std::deque<Verification> verifications_;         // the first one is running
  std::size_t waiting_ = 0;
};

}  // namespace banyan::dashboard
