#include "programs/dashboard/command_line.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/number.h"
#include "client/url.h"
#include "operations/answers.h"
#include "options/parse.h"
#include "programs/dashboard/core/operations.h"
#include "programs/dashboard/store/store_place.h"

namespace banyan::dashboard {

namespace {

Result<> add_url(client::Deployment& servers, const std::string& url, std::uint32_t slots) {
  TRY(client::Deployment more, client::parse_url(url));
  if (slots != 0 && more.is_cluster) return fail("--slots is for groups without cluster mode");
  client::Origin& origin = more.origins[0];
  for (const Address& server : origin.servers)
    if (!server.path.empty())
      return fail("the dashboard needs a host and a port; it cannot connect to a Unix socket");
  if (servers.origins.empty()) {
    servers = std::move(more);
    servers.slots = slots;
    return {};
  }
  if (more.login.is_encrypted != servers.login.is_encrypted)
    return fail("either all URLs or none must begin with rediss");
  if (servers.sentinel_password_file.empty()) {
    servers.sentinel_login = more.sentinel_login;
    servers.sentinel_password_file = more.sentinel_password_file;
  }
  if (slots != 0) {
    servers.origins.push_back(std::move(origin));
    return {};
  }
  client::Origin& all = servers.origins[0];
  if (more.is_cluster != servers.is_cluster || origin.sentinel_group != all.sentinel_group)
    return fail(
        "the URLs name different kinds of deployment or different groups; start one dashboard for "
        "each");
  all.servers.insert(all.servers.end(), origin.servers.begin(), origin.servers.end());
  return {};
}

Result<std::optional<Address>> read_listen_address(Bytes option, const std::string& text) {
  if (text.empty()) return std::optional<Address>();
  std::optional<Address> address = parse_address(text);
  if (!address) return fail(fmt::format("{} {}: expected HOST:PORT", option, text));
  return address;
}

Result<> read_addresses(CommandLine& config, const std::string& listen,
                        const std::string& tls_listen, Bytes proxies) {
  const bool has_none = listen.empty() && tls_listen.empty();
  TRY(config.listen, read_listen_address("--listen", has_none ? "127.0.0.1:8080" : listen));
  TRY(config.tls_listen, read_listen_address("--tls-listen", tls_listen));
  while (!proxies.empty()) {
    const Bytes proxy = proxies.substr(0, proxies.find(','));
    if (!parse_address(proxy)) return fail("--proxies: expected HOST:PORT,HOST:PORT");
    config.proxies.emplace_back(proxy);
    proxies.remove_prefix(std::min(proxy.size() + 1, proxies.size()));
  }
  return {};
}

// The port after which the default files are named. Adding --tls-listen to --listen keeps them.
std::uint16_t naming_port(const CommandLine& config) {
  return config.listen.value_or(config.tls_listen.value_or(Address())).port;
}

Result<> choose_store(CommandLine& config) {
  // With --tls-listen, other dashboards use HTTPS.
  const Address for_peers = config.tls_listen.value_or(config.listen.value_or(Address()));
  const std::string& host = for_peers.host;
  if (config.store.empty()) config.store = fmt::format("dashboard-{}.state", naming_port(config));
  TRY_DO(check_store(config.store, config.store_access));
  if (!config.announce.empty() && !parse_address(config.announce))
    return fail(fmt::format("--announce {}: expected HOST:PORT", config.announce));
  const bool is_anywhere =
      host.empty() || host == "*" || host == "0.0.0.0" || host.ends_with("::*") || host == "::";
  if (config.announce.empty() && is_anywhere && is_shared(config.store))
    return fail(
        "--announce is required; set it to the address at which other dashboards reach this one");
  if (config.announce.empty()) config.announce = for_peers.to_string();
  return {};
}

Result<> check_access(const CommandLine& config) {
  if (config.servers.origins.empty() && config.import_file.empty())
    return fail("the URL of a server is required");
  if (!config.password_file.empty() && !config.users_file.empty())
    return fail("--password-file and --users-file cannot be used together");
  if (!config.password_file.empty() || !config.users_file.empty()) return {};
  for (const std::optional<Address>& address : {config.listen, config.tls_listen})
    if (address && !address->is_loopback())
      return fail(
          fmt::format("other machines may be able to reach {}; add --password-file, or listen on "
                      "an address in 127.0.0.0/8",
                      address->to_string()));
  return {};
}

Result<> complete_tls(CommandLine& config) {
  TlsOptions& tls = config.tls;
  if (tls.certificate_file.empty() != tls.key_file.empty())
    return fail("--tls-cert-file and --tls-key-file must be used together");
  if (tls.client_certificate_file.empty() != tls.client_key_file.empty())
    return fail("--tls-client-cert-file and --tls-client-key-file must be used together");
  if (config.tls_listen && tls.certificate_file.empty())
    return fail("--tls-listen needs --tls-cert-file and --tls-key-file");
  // Anybody can get a certificate for some name from the authorities of the system.
  if (!config.checks_tls_names && tls.ca_certificate_file.empty())
    return fail("--tls-skip-name-check needs --tls-ca-cert-file");
  // If unused certificates were accepted, the user would wrongly believe that traffic is encrypted.
  if (tls != TlsOptions() && !config.tls_listen && !config.connects_with_tls())
    return fail("the certificates would not be used: add --tls-listen, or use rediss:// URLs");
  tls.clients = PeerCertificate::ignored;  // browsers log in with passwords
  if (tls.client_certificate_file.empty()) {
    tls.client_certificate_file = tls.certificate_file;
    tls.client_key_file = tls.key_file;
  }
  return {};
}

// What the options set. The texts are interpreted when all options are known, so that only the last
// occurrence of an option counts.
struct Variables {
  CommandLine config;
  std::string listen, tls_listen, proxies, slots;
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
               .set = options::store(into.config.import_file)},
              {.name = "--proxies",
               .value = "HOST:PORT,...",
               .help = "The proxies that the dashboard monitors and offers to clients.",
               .set = options::store(into.proxies)},
          }};
}

options::Section page_options(Variables& into) {
  CommandLine& config = into.config;
  return {
      .title = "The page and its users",
      .options = {
          {.name = "--listen",
           .value = "HOST:PORT",
           .help = "The address of the page. The default is 127.0.0.1:8080. An address that "
                   "other machines can reach requires --password-file or --users-file.",
           .set = options::store(into.listen)},
          {.name = "--password-file",
           .value = "FILE",
           .help = "A file whose first line is the password of the user admin, or its hash.",
           .set = options::store(config.password_file)},
          {.name = "--users-file",
           .value = "FILE",
           .help =
               "Instead of --password-file, a file with a line NAME ROLE PASSWORD for each "
               "user. The roles are look (see the servers), read (also see the data), edit (also "
               "change the data) and operate (also reconfigure the servers). Make the lines with "
               "--hash-password.",
           .set = options::store(config.users_file)},
          {.name = "--hash-password",
           .value = "NAME ROLE",
           .help = "Read a password from standard input, print a line for the users file with "
                   "a salted scrypt hash of that password, and exit.",
           .set = [&config](const options::Given& given) -> Result<> {
             TRY_IN(config.hashed_user, parse_user(given.values[0], given.values[1]),
                    "--hash-password");
             return {};
           },
           .needs = "a name and a role"},
          {.name = "--audit-file",
           .value = "FILE",
           .help = "The file that records who changed what, as lines of JSON. The default is "
                   "standard output.",
           .set = options::store(config.audit_file)},
      }};
}

options::Section tls_options(Variables& into) {
  TlsOptions& tls = into.config.tls;
  return {
      .title = "TLS",
      .options = {
          {.name = "--tls-listen",
           .value = "HOST:PORT",
           .help = "Serve the page with HTTPS at this address. Plain HTTP is then served only if "
                   "--listen is given too.",
           .set = options::store(into.tls_listen)},
          {.name = "--tls-cert-file",
           .value = "FILE",
           .help = "The certificate of the dashboard. It is presented to browsers, and to servers "
                   "that ask for one. On SIGHUP, all certificates are read again.",
           .set = options::store(tls.certificate_file)},
          {.name = "--tls-key-file",
           .value = "FILE",
           .help = "The private key of that certificate.",
           .set = options::store(tls.key_file)},
          {.name = "--tls-client-cert-file",
           .value = "FILE",
           .help = "Another certificate to present to servers, Sentinels and proxies.",
           .set = options::store(tls.client_certificate_file)},
          {.name = "--tls-client-key-file",
           .value = "FILE",
           .help = "The private key of that certificate.",
           .set = options::store(tls.client_key_file)},
          {.name = "--tls-ca-cert-file",
           .value = "FILE",
           .help = "The authorities that may have signed the certificates of servers, Sentinels, "
                   "proxies and other dashboards. The default is those of the system.",
           .set = options::store(tls.ca_certificate_file)},
          {.name = "--tls-skip-name-check",
           .help = "Accept the certificate of a server, Sentinel or proxy even if it was not "
                   "issued for its host name or IP address. This requires --tls-ca-cert-file.",
           .set = options::assign(into.config.checks_tls_names, false)},
          {.name = "--tls-proxies",
           .help = "Connect to the proxies with TLS. Their addresses must be those of their "
                   "--tls-listen.",
           .set = options::assign(into.config.proxies_use_tls, true)},
      }};
}

options::Section store_options(CommandLine& config) {
  StoreAccess& access = config.store_access;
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
                       "USER:PASSWORD@ may precede the first host.",
               .set = options::store(config.store)},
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
                       "the address of --tls-listen, or else of --listen.",
               .set = options::store(config.announce)},
          }};
}

options::Program declare_dashboard(Variables& into) {
  return {
      .name = "banyan-dashboard",
      .summary = "a web page about running servers",
      .version = options::version_of("dashboard"),
      .forms = {"banyan-dashboard [OPTION...] URL...", "banyan-dashboard FILE [OPTION...]",
                "banyan-dashboard --hash-password NAME ROLE"},
      .description =
          "The dashboard serves a web page about running servers. The page shows whether clients "
          "are served, which machine must not fail, what is wrong, and what has happened.\n"
          "A URL names some of the servers, and the dashboard finds the others. Several URLs of "
          "the same kind are shown together.\n"
          "  redis://host[:port]                   a server, a Sentinel or a cluster node\n"
          "  redis+sentinel://s1[:port],s2/group   the group that these Sentinels watch\n"
          "  redis+cluster://node1[:port],node2    a cluster\n"
          "With rediss instead of redis, all connections use TLS. For Sentinels that require a "
          "password, end the URL with ?sentinel-password-file=FILE, and add &sentinel-user=NAME if "
          "they have users.\n"
          "FILE is a settings file such as /etc/banyan/dashboard.conf. Each of its lines is an "
          "option without the leading dashes.",
      .table = {server_options(into), page_options(into), tls_options(into),
                store_options(into.config), backup_options(into.config.programs),
                deploy_options(into.config.programs), balance_options(into.config.balance),
                monitoring_options(into.config.monitoring),
                options::general_options(into.config.request)},
      .examples = {"banyan-dashboard redis+cluster://10.0.0.1,10.0.0.2",
                   "banyan-dashboard redis+sentinel://10.0.0.1,10.0.0.2/mymaster"}};
}

}  // namespace

options::Program describe_program() { return options::describe(declare_dashboard); }

Result<CommandLine> parse_command_line(const std::vector<std::string>& arguments) {
  Variables given;
  TRY_DO(options::parse(declare_dashboard(given).table, arguments));
  CommandLine& config = given.config;
  if (config.request != options::Request::run || config.hashed_user) return config;
  if (!given.slots.empty() && given.slots != "1024" && given.slots != "16384")
    return fail("--slots: expected 1024, as in Codis, or 16384");
  const auto slots = static_cast<std::uint32_t>(parse_int(given.slots).value_or(0));
  for (const std::string& url : given.urls) TRY_DO(add_url(config.servers, url, slots));
  TRY_DO(read_addresses(config, given.listen, given.tls_listen, given.proxies));
  TRY_DO(complete_tls(config));
  TRY_DO(check_access(config));
  TRY_DO(choose_store(config));
  TRY_DO(check_program_options(config.programs));
  TRY_DO(check_balance_options(config.balance, config.servers.slots));
  if (config.servers.login.is_encrypted)
    hand_over_tls(config.programs, config.tls, config.checks_tls_names);
  TRY_DO(complete(config.monitoring, config.store, naming_port(config)));
  return config;
}

}  // namespace banyan::dashboard
