#include "programs/dashboard/access.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "programs/dashboard/store/etcd.h"
#include "users/secrets.h"

namespace banyan::dashboard {
namespace {

using http::Status;

constexpr std::array kRoles = {"look", "read", "edit", "operate"};

Bytes take_word(Bytes& line) {
  line = trim(line);
  const std::size_t end = std::min(line.find_first_of(" \t"), line.size());
  const Bytes word = line.substr(0, end);
  line = trim(line.substr(end));
  return word;
}

bool is_digest(Bytes text) {
  return text.size() == 65 && text[0] == '#' &&
         text.find_first_not_of("0123456789abcdef", 1) == Bytes::npos;
}

// "localhost:8080", "127.0.0.1", "[::1]:8080"
bool names_this_machine(Bytes host) {
  const std::size_t colon = host.rfind(':');
  if (colon != Bytes::npos && host.find(']', colon) == Bytes::npos) host = host.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  // Not "127.example.com", which is a name.
  return equals_ignoring_case(host, "localhost") || host == "::1" ||
         (host.starts_with("127.") && host.find_first_not_of("0123456789.") == Bytes::npos);
}

// "name:password" of a header Authorization; empty if it has none.
std::string login_of(Bytes authorization) {
  constexpr Bytes kScheme = "Basic ";
  if (!equals_ignoring_case(authorization.substr(0, kScheme.size()), kScheme)) return {};
  return from_base64(trim(authorization.substr(kScheme.size())));
}

}  // namespace

const char* name_of(Role role) { return kRoles.at(static_cast<std::size_t>(role)); }

User make_user(std::string name, Role role, Bytes password) {
  return {.name = std::move(name),
          .role = role,
          .digest =
              is_digest(password) ? std::string(password.substr(1)) : users::sha256_hex(password)};
}

Result<std::vector<User>> read_users(Bytes text) {
  std::vector<User> users;
  for (int number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    Bytes line = trim(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.empty() || line.starts_with('#')) continue;
    const std::string name(take_word(line));
    const auto role = std::ranges::find(kRoles, take_word(line));
    if (role == kRoles.end() || line.empty() || name.find(':') != std::string::npos)
      return fail(fmt::format(
          "line {}: expected a name, one of look, read, edit and operate, and a password", number));
    if (std::ranges::find(users, name, &User::name) != users.end())
      return fail(fmt::format("line {}: {} stands there twice", number, name));
    users.push_back(make_user(name, static_cast<Role>(role - kRoles.begin()), line));
  }
  if (users.empty()) return fail("it names no user");
  return users;
}

std::expected<const User*, http::Response> Access::admit(const http::Request& request,
                                                         const Address& from, Instant now) {
  if (request.method == "POST" && !request.content_type.starts_with("application/json"))
    return std::unexpected(http::Response{.status = Status::bad_request,
                                          .body = "Content-Type must be application/json.\n"});
  if (users_.empty()) {
    if (names_this_machine(request.host)) return &local_;
    return std::unexpected(http::Response{
        .status = Status::forbidden,
        .body = "Without a password, the page is served only as localhost or 127.0.0.1.\n"});
  }
  const auto wrong = wrong_.find(from.host);
  if (wrong != wrong_.end() && wrong->second.until <= now) {
    wrong_.erase(wrong);
  } else if (wrong != wrong_.end() && wrong->second.count >= kWrongMax) {
    return std::unexpected(
        http::Response{.status = Status::too_many_requests,
                       .body = "Too many wrong passwords came from this address.\n",
                       .headers = "Retry-After: 60\r\n"});
  }
  const std::string login = login_of(request.authorization);
  const std::size_t colon = std::min(login.find(':'), login.size());
  const Bytes name = Bytes(login).substr(0, colon);
  if (colon < login.size())
    if (const User* user = find_user(name, Bytes(login).substr(colon + 1))) return user;
  return std::unexpected(refuse(request, name, from.host, now));
}

const User* Access::find_user(Bytes name, Bytes password) const {
  const std::string digest = users::sha256_hex(password);
  for (const User& each : users_)
    if (each.name == name && users::is_same_secret(digest, each.digest)) return &each;
  return nullptr;
}

http::Response Access::refuse(const http::Request& request, Bytes user, const std::string& from,
                              Instant now) {
  if (!request.authorization.empty()) {
    if (wrong_.size() >= kAddressesMax && !wrong_.contains(from))
      wrong_.erase(std::ranges::min_element(wrong_, {},
                                            [](const auto& entry) { return entry.second.until; }));
    Wrong& its = wrong_[from];
    if (its.last != request.authorization) ++its.count;
    its.last = request.authorization;
    its.until = now + kLockTime;
    if (its.count == kWrongMax) on_locked_(std::string(user), from);
  }
  return {.status = Status::unauthorized,
          .body = "A user and a password are needed.\n",
          .headers = "WWW-Authenticate: Basic realm=\"Banyan\", charset=\"UTF-8\"\r\n"};
}

}  // namespace banyan::dashboard
