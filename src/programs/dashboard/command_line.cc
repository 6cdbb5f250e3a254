#include "programs/dashboard/command_line.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/number.h"
#include "client/url.h"
#include "operations/answers.h"
#include "options/parse.h"
#include "programs/dashboard/store/store_place.h"

namespace banyan::dashboard {

namespace {

Result<> add_url(client::Deployment& servers, const std::string& url, std::uint32_t slots) {
  TRY(client::Deployment more, client::parse_url(url));
  if (slots != 0 && more.is_cluster) return fail("--slots is for groups without cluster mode");
  client::Origin& origin = more.origins[0];
  for (const Address& server : origin.servers)
    if (!server.path.empty()) return fail("the dashboard needs a host and a port, not a socket");
  if (more.login.is_encrypted) return fail("the dashboard does not speak TLS to servers");
  if (servers.origins.empty()) {
    servers = std::move(more);
    servers.slots = slots;
    return {};
  }
  if (slots != 0) {
    servers.origins.push_back(std::move(origin));
    return {};
  }
  client::Origin& all = servers.origins[0];
  if (more.is_cluster != servers.is_cluster || origin.sentinel_group != all.sentinel_group)
    return fail("the URLs are of different kinds or groups: start a dashboard for each");
  all.servers.insert(all.servers.end(), origin.servers.begin(), origin.servers.end());
  return {};
}

Result<> read_addresses(CommandLine& told, const std::string& listen, Bytes proxies) {
  if (!listen.empty()) {
    const std::optional<Address> address = parse_address(listen);
    if (!address) return fail(fmt::format("--listen {}: expected HOST:PORT", listen));
    told.listen = *address;
  }
  while (!proxies.empty()) {
    const Bytes proxy = proxies.substr(0, proxies.find(','));
    if (!parse_address(proxy)) return fail("--proxies: expected HOST:PORT,HOST:PORT");
    told.proxies.emplace_back(proxy);
    proxies.remove_prefix(std::min(proxy.size() + 1, proxies.size()));
  }
  return {};
}

Result<> choose_store(CommandLine& told) {
  const std::string& host = told.listen.host;
  if (told.store.empty()) told.store = fmt::format("dashboard-{}.state", told.listen.port);
  TRY_DO(check_store(told.store, told.store_access));
  if (!told.announce.empty() && !parse_address(told.announce))
    return fail(fmt::format("--announce {}: expected HOST:PORT", told.announce));
  const bool is_anywhere =
      host.empty() || host == "*" || host == "0.0.0.0" || host.ends_with("::*") || host == "::";
  if (told.announce.empty() && is_anywhere && is_shared(told.store))
    return fail("--announce is needed: the address at which other dashboards reach this one");
  if (told.announce.empty()) told.announce = told.listen.to_string();
  return {};
}

Result<> check_access(const CommandLine& told) {
  if (told.servers.origins.empty() && told.import_file.empty())
    return fail("the URL of a server is needed");
  if (!told.password_file.empty() && !told.users_file.empty())
    return fail("--password-file and --users-file exclude each other");
  if (!told.listen.is_loopback() && told.password_file.empty() && told.users_file.empty())
    return fail(
        fmt::format("other machines may reach {}: --password-file is needed, or an address "
                    "of 127.0.0.0/8",
                    told.listen.to_string()));
  return {};
}

// What the options set. The texts are interpreted when all options are known, so that only the last
// occurrence of an option counts.
struct Variables {
  CommandLine told;
  std::string listen, proxies, slots;
  std::vector<std::string> urls;
};

options::Section server_options(Variables& into) {
  return {.title = "The servers",
          .options = {
              {.more = "URL",
               .help = "Some of the servers, as described above.",
               .set = options::append(into.urls)},
              {.name = "--servers",
               .more = "URL",
               .help = "The same URLs, as an option for use in a settings file.",
               .set = options::append(into.urls)},
              {.name = "--slots",
               .value = "N",
               .help = "The URLs name groups without cluster mode that share the keys by 1024 or "
                       "16384 slots, and that clients reach through banyan-proxy --slots N.",
               .set = options::store(into.slots)},
              {.name = "--import",
               .value = "FILE",
               .help = "Take the servers from a nutcracker.yml, or from a dump of the "
                       "configuration of Codis. If a URL is given too, it supplies the user and "
                       "the password.",
               .set = options::store(into.told.import_file)},
              {.name = "--proxies",
               .value = "HOST:PORT,...",
               .help = "The proxies that clients may look for.",
               .set = options::store(into.proxies)},
          }};
}

options::Section page_options(Variables& into) {
  CommandLine& told = into.told;
  return {.title = "The page and its users",
          .options = {
              {.name = "--listen",
               .value = "HOST:PORT",
               .help = "The address of the page. The default is 127.0.0.1:8080. An address that "
                       "other machines can reach requires --password-file or --users-file.",
               .set = options::store(into.listen)},
              {.name = "--password-file",
               .value = "FILE",
               .help = "A file whose first line is the password of the user admin.",
               .set = options::store(told.password_file)},
              {.name = "--users-file",
               .value = "FILE",
               .help = "Instead of --password-file, a file with a line NAME ROLE PASSWORD for each "
                       "user. The roles are look, read, edit and operate.",
               .set = options::store(told.users_file)},
              {.name = "--audit-file",
               .value = "FILE",
               .help = "The file that records who changed what, as lines of JSON. The default is "
                       "standard output.",
               .set = options::store(told.audit_file)},
          }};
}

options::Section store_options(CommandLine& told) {
  StoreAccess& access = told.store_access;
  return {.title = "Records",
          .options = {
              {.name = "--store",
               .value = "PLACE",
               .help = "Where operations and activity are kept. The default is the file "
                       "dashboard-PORT.state. PLACE is a file or, for several dashboards of one "
                       "deployment, the URL of etcd 3 or of ZooKeeper:\n"
                       "  etcd://HOST[:PORT],HOST/NAME\n"
                       "  etcds://HOST[:PORT],HOST/NAME       with TLS\n"
                       "  zookeeper://HOST[:PORT],HOST/NAME\n"
                       "USER:PASSWORD@ may stand before the first host.",
               .set = options::store(told.store)},
              {.name = "--store-user",
               .value = "NAME",
               .help = "The user of etcd, or of ZooKeeper's digest authentication.",
               .set = options::store(access.user)},
              {.name = "--store-password-file",
               .value = "FILE",
               .help = "A file whose first line is the password of that user.",
               .set = options::store(access.password_file)},
              {.name = "--store-ca-cert-file",
               .value = "FILE",
               .help = "With etcds://, the authorities that may have signed the certificates of "
                       "etcd. The default is those of the system.",
               .set = options::store(access.tls.ca_file)},
              {.name = "--store-cert-file",
               .value = "FILE",
               .help = "With etcds://, the certificate that the dashboard presents.",
               .set = options::store(access.tls.certificate_file)},
              {.name = "--store-key-file",
               .value = "FILE",
               .help = "The private key of that certificate.",
               .set = options::store(access.tls.key_file)},
              {.name = "--announce",
               .value = "HOST:PORT",
               .help = "The address at which the other dashboards reach this one. The default is "
                       "the address of --listen.",
               .set = options::store(told.announce)},
          }};
}

options::Program declare_dashboard(Variables& into) {
  return {
      .name = "banyan-dashboard",
      .summary = "a web page about running servers",
      .version = options::version_of("dashboard"),
      .forms = {"banyan-dashboard [OPTION...] URL...", "banyan-dashboard FILE [OPTION...]"},
      .description =
          "The dashboard serves a web page about running servers. The page shows whether clients "
          "are served, which machine must not fail, what is wrong, and what has happened.\n"
          "A URL names some of the servers, and the dashboard finds the others. Several URLs of "
          "the same kind are shown together.\n"
          "  redis://host[:port]                   a server, a Sentinel or a cluster node\n"
          "  redis+sentinel://s1[:port],s2/group   the group that these Sentinels watch\n"
          "  redis+cluster://node1[:port],node2    a cluster\n"
          "FILE is a settings file such as /etc/banyan/dashboard.conf. Each of its lines is an "
          "option without the leading dashes.",
      .table = {server_options(into), page_options(into), store_options(into.told),
                options::general_options(into.told.request)},
      .examples = {"banyan-dashboard redis+cluster://10.0.0.1,10.0.0.2",
                   "banyan-dashboard redis+sentinel://10.0.0.1,10.0.0.2/mymaster"}};
}

}  // namespace

options::Program describe_program() { return options::describe(declare_dashboard); }

Result<CommandLine> parse_command_line(const std::vector<std::string>& arguments) {
  Variables given;
  TRY_DO(options::parse(declare_dashboard(given).table, arguments));
  CommandLine& told = given.told;
  if (told.request != options::Request::run) return told;
  if (!given.slots.empty() && given.slots != "1024" && given.slots != "16384")
    return fail("--slots: expected 1024, as Codis has them, or 16384");
  const auto slots = static_cast<std::uint32_t>(parse_int(given.slots).value_or(0));
  for (const std::string& url : given.urls) TRY_DO(add_url(told.servers, url, slots));
  TRY_DO(read_addresses(told, given.listen, given.proxies));
  TRY_DO(check_access(told));
  TRY_DO(choose_store(told));
  return told;
}

}  // namespace banyan::dashboard
