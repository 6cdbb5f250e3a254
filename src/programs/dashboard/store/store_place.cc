#include "programs/dashboard/store/store_place.h"

#include <algorithm>
#include <charconv>

#include "operations/answers.h"
#include "programs/dashboard/core/operations.h"

namespace banyan::dashboard {
namespace {

bool has_files(const HttpTls& tls) {
  return !tls.ca_file.empty() || !tls.certificate_file.empty() || !tls.key_file.empty();
}

Result<std::vector<Address>> parse_servers(Bytes hosts, Bytes port) {
  std::vector<Address> servers;
  while (true) {
    const std::size_t comma = std::min(hosts.find(','), hosts.size());
    std::string host(hosts.substr(0, comma));
    if (host.find(':', host.rfind(']') + 1) == std::string::npos) host += port;
    std::optional<Address> server = parse_address(host);
    if (!server)
      return fail(
          "--store: expected HOST[:PORT],HOST/NAME in the URL; write a slash in a password as %2F");
    servers.push_back(*std::move(server));
    if (comma == hosts.size()) return servers;
    hosts.remove_prefix(comma + 1);
  }
}

// The name becomes a path, whose last node has the child "leader".
Result<> make_node_name(std::string& name) {
  if (name.ends_with('/')) name.pop_back();
  const std::string path = "/" + name + "/";
  if (path.contains("//") || path.contains("/./") || path.contains("/../"))
    return fail("--store: ZooKeeper allows no part of a name to be empty, \".\" or \"..\"");
  if (path.find("/leader/", 1) != std::string::npos)
    return fail("--store: only the first part of a name in ZooKeeper may be \"leader\"");
  return {};
}

Result<> add_access(StorePlace& place, const StoreAccess& access) {
  if (!access.user.empty() && !place.user.empty())
    return fail("--store-user cannot be used if the URL of --store has a user");
  if (!access.password_file.empty() && !place.password.empty())
    return fail("--store-password-file cannot be used if the URL of --store has a password");
  if (!access.user.empty()) place.user = access.user;
  const bool has_password = !place.password.empty() || !access.password_file.empty();
  if (has_password && place.user.empty()) return fail("the store's password needs --store-user");
  if (!has_password && !place.user.empty())
    return fail("the store's user needs --store-password-file");
  if (place.kind == StorePlace::Kind::zookeeper && place.user.contains(':'))
    return fail("the name of a user of ZooKeeper cannot contain a colon");
  if (has_files(access.tls) && !place.is_encrypted)
    return fail("certificates for the store need a URL that begins with etcds://");
  if (access.tls.certificate_file.empty() != access.tls.key_file.empty())
    return fail("--store-cert-file and --store-key-file must be used together");
  place.tls = access.tls;
  return {};
}

}  // namespace

Result<std::string> decode_percents(Bytes text) {
  std::string bytes;
  while (!text.empty()) {
    const bool is_encoded = text.front() == '%';
    auto byte = static_cast<unsigned char>(text.front());
    if (is_encoded && (text.size() < 3 ||
                       std::from_chars(&text[1], text.data() + 3, byte, 16).ptr != text.data() + 3))
      return fail("write a percent sign in the user or the password as %25");
    bytes += static_cast<char>(byte);
    text.remove_prefix(is_encoded ? 3 : 1);
  }
  return bytes;
}

bool is_shared(Bytes place) { return place.contains("://"); }

Result<StorePlace> parse_store_url(Bytes url, const StoreAccess& access) {
  const Bytes scheme = is_shared(url) ? url.substr(0, url.find("://")) : Bytes();
  const bool is_zookeeper = scheme == "zookeeper";
  if (!is_zookeeper && scheme != "etcd" && scheme != "etcds")
    return fail("--store: a URL must begin with etcd://, etcds:// or zookeeper://");
  StorePlace place{.kind = is_zookeeper ? StorePlace::Kind::zookeeper : StorePlace::Kind::etcd,
                   .is_encrypted = scheme == "etcds"};
  Bytes hosts = url.substr(scheme.size() + 3);
  if (const std::size_t slash = hosts.find('/'); slash != Bytes::npos) {
    if (slash + 1 < hosts.size()) place.name = hosts.substr(slash + 1);
    hosts = hosts.substr(0, slash);
  }
  if (const std::size_t at = hosts.rfind('@'); at != Bytes::npos) {
    const Bytes login = hosts.substr(0, at), user = login.substr(0, login.find(':'));
    TRY_IN(place.user, decode_percents(user), "--store");
    TRY_IN(place.password, decode_percents(login.substr(std::min(user.size() + 1, login.size()))),
           "--store");
    hosts.remove_prefix(at + 1);
  }
  TRY(place.servers, parse_servers(hosts, is_zookeeper ? ":2181" : ":2379"));
  if (is_zookeeper) TRY_DO(make_node_name(place.name));
  TRY_DO(add_access(place, access));
  return place;
}

Result<> check_store(Bytes place, const StoreAccess& access) {
  if (is_shared(place)) {
    TRY_DO(parse_store_url(place, access));
  } else if (!access.user.empty() || !access.password_file.empty() || has_files(access.tls)) {
    return fail("a user, a password or certificates for the store need a URL in --store");
  }
  return {};
}

}  // namespace banyan::dashboard
