#include "programs/dashboard/access.h"

#include <algorithm>

#include "base/base64.h"
#include "users/secrets.h"

namespace banyan::dashboard {
namespace {

using http::Status;

constexpr Bytes kVoidLogin = "logged-out:logged-out";

// `host` has a form such as "localhost:8080", "127.0.0.1" or "[::1]:8080".
bool names_this_machine(Bytes host) {
  const std::size_t colon = host.rfind(':');
  if (colon != Bytes::npos && host.find(']', colon) == Bytes::npos) host = host.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  // "127.example.com" is a host name, and must not match.
  return equals_ignoring_case(host, "localhost") || host == "::1" ||
         (host.starts_with("127.") && host.find_first_not_of("0123456789.") == Bytes::npos);
}

// Returns "name:password" from an Authorization header, or an empty string if it has no login.
std::string login_of(Bytes authorization) {
  constexpr Bytes kScheme = "Basic ";
  if (!equals_ignoring_case(authorization.substr(0, kScheme.size()), kScheme)) return {};
  return from_base64(trim(authorization.substr(kScheme.size())));
}

Access::Admission deny(Status status, std::string why, std::string headers = {}) {
  return std::unexpected(
      http::Response{.status = status, .body = std::move(why), .headers = std::move(headers)});
}

Access::Admission ask_for_login() {
  return deny(Status::unauthorized, "A user and a password are needed.\n",
              "WWW-Authenticate: Basic realm=\"Banyan\", charset=\"UTF-8\"\r\n");
}

Access::Admission ask_to_wait(Status status) {
  return deny(status, "Too many passwords are waiting to be verified. Try again.\n",
              "Retry-After: 3\r\n");
}

}  // namespace

std::optional<Access::Admission> Access::admit(const http::Request& request, const Address& from,
                                               Instant now) {
  if (request.method == "POST" && !request.content_type.starts_with("application/json"))
    return deny(Status::bad_request, "Content-Type must be application/json.\n");
  if (settings_.accounts.empty()) {
    if (names_this_machine(request.host)) return &local_;
    return deny(Status::forbidden,
                "Without a password, the page is served only as localhost or 127.0.0.1.\n");
  }
  // A browser goes on sending the void login, which must not count as a wrong password.
  const bool is_void = login_of(request.authorization) == kVoidLogin;
  const bool logs_out = request.path == "/logged-out";
  if (is_void && logs_out) return deny(Status::ok, "This browser has logged out.\n");
  if (is_void || logs_out) return ask_for_login();
  const auto wrong = wrong_.find(from.host);
  if (wrong != wrong_.end() && wrong->second.until <= now) {
    wrong_.erase(wrong);
  } else if (wrong != wrong_.end() && wrong->second.count >= kWrongMax) {
    return deny(Status::too_many_requests, "Too many wrong passwords came from this address.\n",
                "Retry-After: 60\r\n");
  }
  if (request.authorization.empty()) return ask_for_login();
  return admit_login(read_attempt(request, from, now));
}

Access::Attempt Access::read_attempt(const http::Request& request, const Address& from,
                                     Instant now) const {
  const std::string login = login_of(request.authorization);
  const std::size_t colon = std::min(login.find(':'), login.size());
  return {.from = from.host,
          .name = login.substr(0, colon),
          .password = login.substr(std::min(colon + 1, login.size())),
          .digest = users::keyed_digest(settings_.secret, login),
          .time = now};
}

std::optional<Access::Admission> Access::admit_login(const Attempt& attempt) {
  const auto wrong = wrong_.find(attempt.from);
  const auto unverified = std::ranges::count_if(
      verifications_, [&](const Verification& each) { return each.attempt.from == attempt.from; });
  if (find_verification(attempt) == nullptr &&
      unverified + (wrong == wrong_.end() ? 0 : wrong->second.count) >= kWrongMax)
    return ask_to_wait(Status::too_many_requests);
  if (const auto known = remembered_.find(attempt.digest); known != remembered_.end())
    return known->second;
  if (wrong != wrong_.end() && wrong->second.last == attempt.digest) {
    wrong->second.until = attempt.time + kLockTime;
    return ask_for_login();
  }
  if (waiting_ < kWaitingMax) return std::nullopt;
  if (find_verification(attempt) == nullptr) count_wrong(attempt);
  return ask_to_wait(Status::unavailable);
}

Access::Verification* Access::find_verification(const Attempt& attempt) {
  for (Verification& each : verifications_)
    if (each.attempt.from == attempt.from && each.attempt.digest == attempt.digest) return &each;
  return nullptr;
}

void Access::verify(const http::Request& request, const Address& from, Instant now,
                    OnAdmission on_known) {
  Attempt attempt = read_attempt(request, from, now);
  ++waiting_;
  if (Verification* same = find_verification(attempt))
    return same->waiters.push_back(std::move(on_known));
  verifications_.push_back({.attempt = std::move(attempt)});
  verifications_.back().waiters.push_back(std::move(on_known));
  if (verifications_.size() == 1) verify_next();
}

void Access::verify_next() {
  Verification* const next = &verifications_.front();  // a deque does not move its elements
  settings_.offload(
      [next, &accounts = settings_.accounts] {
        next->user = accounts.verify(next->attempt.name, next->attempt.password);
      },
      [this] { on_verified(); });
}

void Access::on_verified() {
  Verification done = std::move(verifications_.front());
  verifications_.pop_front();
  waiting_ -= done.waiters.size();
  if (!verifications_.empty()) verify_next();
  Admission admission = ask_for_login();
  if (!done.user) {
    count_wrong(done.attempt);
    admission = deny(Status::unavailable, done.user.error().describe() + ".\n");
  } else if (*done.user == nullptr) {
    count_wrong(done.attempt).last = done.attempt.digest;
  } else {
    remembered_[done.attempt.digest] = *done.user;
    admission = *done.user;
  }
  for (OnAdmission& waiter : done.waiters) waiter(admission);
}

Access::Wrong& Access::count_wrong(const Attempt& attempt) {
  if (wrong_.size() >= kAddressesMax && !wrong_.contains(attempt.from))
    wrong_.erase(
        std::ranges::min_element(wrong_, {}, [](const auto& entry) { return entry.second.until; }));
  Wrong& wrong = wrong_[attempt.from];
  wrong.until = std::max(wrong.until, attempt.time + kLockTime);
  if (++wrong.count == kWrongMax) settings_.on_locked(attempt.name, attempt.from);
  return wrong;
}

}  // namespace banyan::dashboard
