#include "programs/dashboard/command_line.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/number.h"
#include "client/url.h"
#include "programs/dashboard/core/answers.h"
#include "programs/dashboard/store/open_store.h"

namespace banyan::dashboard {

const char* const kUsage =
    "Usage: banyan-dashboard [OPTION...] URL...\n"
    "       banyan-dashboard FILE [options]   in each line an option, without its dashes\n"
    "       banyan-dashboard -v | --version\n"
    "       banyan-dashboard -h | --help\n"
    "\n"
    "Serves a web page about running servers. The URL names some of them; the others are found:\n"
    "  redis://host[:port]                    a server, a Sentinel or a node of a cluster\n"
    "  redis+sentinel://s1[:port],s2/group    the group that these Sentinels watch\n"
    "  redis+cluster://node1[:port],node2     a cluster\n"
    "Several URLs of one kind are shown together.\n"
    "\n"
    "  --listen HOST:PORT      where the page is (127.0.0.1:8080)\n"
    "  --password-file FILE    its first line is the password of the user admin; needed for\n"
    "                          addresses that other machines reach\n"
    "  --users-file FILE       in its place: a line 'NAME ROLE PASSWORD' for each user; the roles\n"
    "                          are look, read, edit and operate\n"
    "  --audit-file FILE       who changed what, as lines of JSON (standard output)\n"
    "  --store FILE            where operations and activity are kept (dashboard-PORT.state)\n"
    "  --store etcd://HOST[:PORT],HOST/NAME\n"
    "                          the same in etcd 3, for several dashboards of one deployment\n"
    "  --store zookeeper://HOST[:PORT],HOST/NAME\n"
    "                          the same in ZooKeeper\n"
    "  --announce HOST:PORT    where these reach this one (the address of --listen)\n"
    "  --slots N               the URLs are groups without cluster mode that share the keys by\n"
    "                          1024 or 16384 slots, behind `banyan-proxy --slots N`\n"
    "  --import FILE           nutcracker.yml, or a dump of Codis's configuration: it names the\n"
    "                          servers; a URL beside it gives user and password\n"
    "  --proxies HOST:PORT,... proxies that clients may look for\n"
    "  --servers URL...        the URLs, for a FILE\n"
    "\n"
    "Example: banyan-dashboard redis+cluster://10.0.0.1,10.0.0.2\n";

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

}  // namespace

Result<CommandLine> parse_command_line(const std::vector<std::string>& arguments) {
  CommandLine told;
  std::string listen, proxies, slots;
  std::vector<std::string> urls;
  const std::pair<const char*, std::string*> options[] = {{"--listen", &listen},
                                                          {"--password-file", &told.password_file},
                                                          {"--users-file", &told.users_file},
                                                          {"--audit-file", &told.audit_file},
                                                          {"--store", &told.store},
                                                          {"--announce", &told.announce},
                                                          {"--slots", &slots},
                                                          {"--import", &told.import_file},
                                                          {"--proxies", &proxies}};
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& word = arguments[i];
    if (word == "-h" || word == "--help") return CommandLine{.mode = CommandLine::Mode::help};
    if (word == "-v" || word == "--version") return CommandLine{.mode = CommandLine::Mode::version};
    if (word == "--servers") continue;  // their URLs come
    if (!word.starts_with('-')) {
      urls.push_back(word);
      continue;
    }
    const auto* const option =
        std::ranges::find(options, word, &std::pair<const char*, std::string*>::first);
    if (option == std::end(options)) return fail(fmt::format("unknown argument '{}'", word));
    if (++i == arguments.size()) return fail(word + " needs a value");
    *option->second = arguments[i];
  }
  if (!slots.empty() && slots != "1024" && slots != "16384")
    return fail("--slots: expected 1024, as Codis has them, or 16384");
  for (const std::string& url : urls)
    TRY_DO(add_url(told.servers, url, static_cast<std::uint32_t>(parse_int(slots).value_or(0))));
  TRY_DO(read_addresses(told, listen, proxies));
  TRY_DO(check_access(told));
  TRY_DO(choose_store(told));
  return told;
}

}  // namespace banyan::dashboard
