#include "client/url.h"

#include <fmt/core.h>

#include "base/number.h"
#include "base/password_file.h"
#include "base/take_until.h"

namespace banyan::client {
namespace {

constexpr std::uint16_t kPort = 6379, kSentinelPort = 26379;

int hex_digit(char c) {
  const char low = to_lower(c);
  if (low >= '0' && low <= '9') return low - '0';
  return low >= 'a' && low <= 'f' ? low - 'a' + 10 : -1;
}

Result<std::string> decode(Bytes text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      out += text[i];
      continue;
    }
    const int high = i + 2 < text.size() ? hex_digit(text[i + 1]) : -1;
    const int low = i + 2 < text.size() ? hex_digit(text[i + 2]) : -1;
    if (high < 0 || low < 0) return fail("'%' must be followed by two hexadecimal digits");
    out += static_cast<char>(high * 16 + low);
    i += 2;
  }
  return out;
}

Result<Address> parse_host(Bytes text, std::uint16_t port) {
  Bytes host = text, port_text;
  if (text.starts_with('[')) {
    const std::size_t end = text.find(']');
    if (end == Bytes::npos) return fail("a ']' is missing");
    host = text.substr(1, end - 1);
    port_text = text.substr(end + 1);
    if (!port_text.empty() && port_text[0] != ':') return fail("expected ':' after ']'");
    if (!port_text.empty()) port_text.remove_prefix(1);
  } else if (const std::size_t colon = text.find(':'); colon != Bytes::npos) {
    host = text.substr(0, colon);
    port_text = text.substr(colon + 1);
    if (port_text.empty()) return fail("the port is missing after ':'");
  }
  if (host.empty()) return fail("the host is missing");
  if (!port_text.empty()) {
    const auto number = parse_unsigned(port_text);
    if (!number || *number == 0 || *number > UINT16_MAX)
      return fail("the port must be a number from 1 to 65535");
    port = static_cast<std::uint16_t>(*number);
  }
  return Address{.host = std::string(host), .port = port, .path = {}};
}

Result<> set_database(Deployment& out, Bytes text) {
  if (text.empty()) return {};
  const auto number = parse_unsigned(text);
  if (!number || *number > INT32_MAX)
    return fail(fmt::format("'{}' is not a valid database number", text));
  if (out.is_cluster && *number != 0) return fail("a cluster has only database 0");
  out.login.database = static_cast<std::int64_t>(*number);
  return {};
}

Result<> set_user(Deployment& out, Bytes text) {
  Bytes password = text;
  const Bytes user = take_until(password, ':');
  const bool has_password = text.contains(':'), has_file = !out.password_file.empty();
  if (!has_password && !has_file)
    return fail("the user name must be followed by ':' and a password");
  if (has_password && has_file) return fail("a password and a password-file cannot both be given");
  TRY(out.login.user, decode(user));
  TRY(out.login.password, decode(password));
  return {};
}

// Removes the parameters from the end of `rest`. A group may have a question mark in its name.
Result<> take_parameters(Deployment& out, Bytes& rest) {
  const std::size_t mark = rest.find('?');
  if (mark == Bytes::npos || rest.find('=', mark) == Bytes::npos) return {};
  Bytes parameters = rest.substr(mark + 1);
  rest = rest.substr(0, mark);
  while (!parameters.empty()) {
    Bytes value = take_until(parameters, '&');
    const Bytes name = take_until(value, '=');
    std::string* const field = name == "password-file"            ? &out.password_file
                               : name == "sentinel-password-file" ? &out.sentinel_password_file
                               : name == "sentinel-user"          ? &out.sentinel_login.user
                                                                  : nullptr;
    if (field == nullptr)
      return fail(
          "unknown parameter; the valid ones are password-file, sentinel-user and "
          "sentinel-password-file");
    if (value.empty()) return fail(fmt::format("{} has no value", name));
    TRY(*field, decode(value));
  }
  if (!out.sentinel_login.user.empty() && out.sentinel_password_file.empty())
    return fail("sentinel-user needs sentinel-password-file");
  return {};
}

Result<Deployment> parse_unix(Bytes rest) {
  Deployment out;
  const Bytes path = take_until(rest, '?');
  if (path.empty() || path[0] != '/') return fail("the path of a Unix socket must begin with '/'");
  TRY(std::string decoded, decode(path));
  out.origins = {{.servers = {{.host = {}, .port = 0, .path = std::move(decoded)}}}};
  if (rest.starts_with("db=")) {
    TRY_DO(set_database(out, rest.substr(3)));
  } else if (!rest.empty()) {
    return fail(fmt::format("unknown parameter '{}'; only db= is supported", rest));
  }
  return out;
}

Result<Deployment> parse(Bytes url) {
  const std::size_t end = url.find("://");
  if (end == Bytes::npos) return fail("the URL must begin with a scheme such as redis://");
  Bytes scheme = url.substr(0, end), rest = url.substr(end + 3);
  if (scheme == "unix") return parse_unix(rest);
  Deployment out;
  const Bytes base = take_until(scheme, '+');
  if ((base != "redis" && base != "rediss") ||
      (!scheme.empty() && scheme != "sentinel" && scheme != "cluster"))
    return fail(fmt::format("unknown URL scheme '{}'", url.substr(0, end)));
  const bool has_sentinels = scheme == "sentinel";
  out.is_cluster = scheme == "cluster";
  out.login.is_encrypted = out.sentinel_login.is_encrypted = base == "rediss";
  const std::size_t at = rest.substr(0, rest.find('/')).rfind('@');
  const Bytes login = rest.substr(0, at);
  if (at != Bytes::npos) rest.remove_prefix(at + 1);
  TRY_DO(take_parameters(out, rest));
  if (at != Bytes::npos) TRY_DO(set_user(out, login));
  Bytes hosts = take_until(rest, '/');
  Origin& origin = out.origins.emplace_back();
  do {
    TRY(Address address, parse_host(take_until(hosts, ','), has_sentinels ? kSentinelPort : kPort));
    origin.servers.push_back(std::move(address));
  } while (!hosts.empty());
  if (has_sentinels) {
    TRY(origin.sentinel_group, decode(take_until(rest, '/')));
    if (origin.sentinel_group.empty())
      return fail(
          "the name of the Sentinel group is missing; add it after the hosts, as in .../mymaster");
  }
  TRY_DO(set_database(out, rest));
  return out;
}

}  // namespace

Result<Deployment> parse_url(Bytes url) {
  Result<Deployment> parsed = parse(url);
  // The URL may contain a password, so the error does not quote it.
  if (!parsed) return std::unexpected(std::move(parsed).error().in("server address"));
  return parsed;
}

Result<> read_password_files(Files& files, Deployment& deployment) {
  if (!deployment.password_file.empty()) {
    TRY(deployment.login.password, read_password(files, deployment.password_file));
  }
  if (!deployment.sentinel_password_file.empty()) {
    TRY(deployment.sentinel_login.password,
        read_password(files, deployment.sentinel_password_file));
  }
  return {};
}

bool have_same_login(const Deployment& first, const Deployment& second) {
  const Login &a = first.login, &b = second.login;
  return a.is_encrypted == b.is_encrypted && a.user == b.user && a.password == b.password &&
         a.database == b.database && first.password_file == second.password_file;
}

}  // namespace banyan::client
