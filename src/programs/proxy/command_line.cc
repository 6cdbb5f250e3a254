#include "programs/proxy/command_line.h"

#include <fmt/core.h>

#include "base/number.h"
#include "client/url.h"
#include "programs/proxy/listener_options.h"
#include "programs/proxy/operation_options.h"
#include "topology/placement.h"

namespace banyan::proxy {

const char* const kUsage =
    "Usage: banyan-proxy --listen ADDRESS URL... [--listen ADDRESS URL... ] [options]\n"
    "       banyan-proxy FILE [options]   in each line an option, without its dashes\n"
    "       banyan-proxy -c NUTCRACKER.YML [options of nutcracker]\n"
    "       banyan-proxy -v | --version\n"
    "       banyan-proxy -h | --help\n"
    "\n"
    "ADDRESS is PORT (of 127.0.0.1), HOST:PORT or /path/to/socket. The URL names the servers:\n"
    "  redis://host[:port][/database]         one server\n"
    "  redis+sentinel://s1[:port],s2/group    the group that these Sentinels watch\n"
    "  redis+cluster://node1[:port],node2     a cluster\n"
    "Several URLs are a ring: each server, or group, has a part of the keys.\n"
    "\n"
    "  --ring WAY[:HASH] how the ring before it spreads keys: ketama, modula (both with a hash\n"
    "                    of Twemproxy's, fnv1a_64 if none is named), rendezvous, jedis\n"
    "  --slots N         the groups share the keys by 1024 or 16384 slots, as banyan-dashboard\n"
    "                    assigns them; one URL is enough, of any group\n"
    "  --workers N       threads that serve clients (1)\n"
    "  --timeout MS      how long a request may take (10000); 0: as long as it likes\n"
    "  --password WORD   what clients of the --listen before it have to give with AUTH\n"
    "  --tls-listen ADDRESS   where clients of the --listen before it connect with TLS\n"
    "\n"
    "Operation, but for TLS also with -c:\n"
    "  --metrics ADDRESS where /metrics (for Prometheus), /health and /alive are served by HTTP\n"
    "  --acl-file FILE   users, as Redis has them in such a file; the servers do not know them\n"
    "  --max-clients N   at once\n"
    "  --max-reply BYTES for one request\n"
    "  --limit SUBJECT=AMOUNT/s   requests (1000/s) or bytes (5mb/s); SUBJECT is user, user:NAME,\n"
    "                    address, address:IP or key:PREFIX. It may be repeated\n"
    "  --slowlog-slower-than US   what SLOWLOG shows; off without it\n"
    "  --tls-cert-file FILE, --tls-key-file FILE, --tls-ca-cert-file FILE,\n"
    "  --tls-auth-clients yes|optional|no   as the settings of the server; also towards servers\n"
    "\n"
    "Where reads go, of the --listen before it:\n"
    "  --prefix TEXT URL keys that begin with TEXT are on these servers; the longest TEXT counts\n"
    "  --reads WAY       primary; replica; prefer-replica: the primary while no replica will do;\n"
    "                    nearest: any server, those of --zone first\n"
    "  --reads-for USER,USER...   --reads is for these users; all others read from the primary\n"
    "  --max-lag MS      how old the data of a replica may be (1000); 0: any age\n"
    "  --read-own-writes a client finds what it wrote: it reads from the primary until a replica\n"
    "                    has that\n"
    "  --zone NAME       where this proxy is: the availability-zone of the servers beside it\n"
    "  --prefer ADDRESS,ADDRESS...   replicas, in the order in which they are read from\n"
    "  --hot-keys KEYS:BYTES   GET of so many hot keys is answered from memory: 100:10mb\n"
    "\n"
    "In the place of nutcracker (Twemproxy), whose file is read again when it changes:\n"
    "  -c FILE (/etc/nutcracker/nutcracker.yml)    -t  only test the file\n"
    "  -a ADDRESS (0.0.0.0), -s PORT (22222)       where statistics are told; -D describes them\n"
    "  -o FILE, -v LEVEL (5)                       the log, from 0 to 11 (standard output)\n"
    "  -d, -p FILE                                 in the background; with a file for its pid\n"
    "  -i MS, -m BYTES                             accepted, without effect\n"
    "\n"
    "Example: banyan-proxy --listen 6380 redis+cluster://10.0.0.1,10.0.0.2 --workers 2\n";

namespace {

constexpr std::int64_t kWorkersMax = 256, kTimeoutMax = 86'400'000;

// A Twemproxy without names for its servers finds the keys in the same places.
std::string name_of(const client::Origin& origin) {
  if (!origin.sentinel_group.empty()) return origin.sentinel_group;
  const Address& address = origin.servers[0];
  if (!address.path.empty()) return address.path;
  constexpr std::uint16_t kUnnamedPort = 11211;
  return address.port == kUnnamedPort ? address.host
                                      : fmt::format("{}:{}", address.host, address.port);
}

Result<topology::Placement> parse_ring(const std::string& text,
                                       const std::vector<client::Origin>& origins) {
  const std::size_t colon = text.find(':');
  const std::string way = text.substr(0, colon);
  const auto hash = colon == std::string::npos ? topology::Hash::fnv1a_64
                                               : topology::find_hash(text.substr(colon + 1));
  topology::Members members;
  for (const client::Origin& origin : origins) members.push_back({.name = name_of(origin)});
  if (hash && way == "ketama") return topology::Placement::ketama(*hash, members);
  if (hash && way == "modula") return topology::Placement::modula(*hash, members);
  if (colon == std::string::npos && way == "rendezvous")
    return topology::Placement::rendezvous(members);
  if (colon == std::string::npos && way == "jedis") return topology::Placement::jedis(members);
  return fail(fmt::format("--ring {}: no such way or hash", text));
}

class Parser {
 public:
  explicit Parser(const std::vector<std::string>& arguments) : arguments_(arguments) {}

  Result<CommandLine> parse() {
    while (at_ < arguments_.size()) {
      const std::string& word = arguments_[at_++];
      if (word == "-h" || word == "--help") return CommandLine{.mode = CommandLine::Mode::help};
      if (word == "-v" || word == "--version")
        return CommandLine{.mode = CommandLine::Mode::version};
      if (word == "--listen") {
        TRY_DO(read_pool());
      } else if (word == "--workers") {
        TRY(const std::int64_t workers, read_number(word, 1, kWorkersMax));
        settings_.workers = static_cast<unsigned>(workers);
      } else if (word == "--timeout") {
        TRY(const std::int64_t timeout, read_number(word, 0, kTimeoutMax));
        timeout_ = timeout * 1ms;
      } else if (word == "--ring") {
        TRY(const std::string ring, read_word(word));
        TRY_DO(set_ring(ring));
      } else if (word == "--password") {
        TRY(const std::string password, read_word(word));
        if (settings_.pools.empty()) return fail("--password belongs behind a --listen");
        settings_.pools.back().password = password;
      } else if (word == "--tls-listen") {
        TRY(const std::string address, read_word(word));
        if (settings_.pools.empty()) return fail("--tls-listen belongs behind a --listen");
        TRY(settings_.pools.back().tls_listen, parse_address(word, address));
      } else {
        TRY_DO(read_listener_option());
      }
    }
    if (settings_.pools.empty()) return fail("at least one --listen is needed");
    for (Pool& pool : settings_.pools) {
      pool.timeout = timeout_;
      TRY_DO(complete_listener(pool));
    }
    return CommandLine{.settings = std::move(settings_)};
  }

 private:
  Result<std::string> read_word(const std::string& option) {
    if (at_ == arguments_.size()) return fail(option + " needs a value");
    return arguments_[at_++];
  }
  Result<std::int64_t> read_number(const std::string& option, std::int64_t least,
                                   std::int64_t most) {
    TRY(const std::string text, read_word(option));
    const auto number = parse_int(text);
    if (!number || *number < least || *number > most)
      return fail(fmt::format("{} {}: expected a number from {} to {}", option, text, least, most));
    return *number;
  }
  Result<> read_listener_option() {
    const std::span<const std::string> words = std::span(arguments_).subspan(at_ - 1);
    Pool none;
    TRY(const std::size_t taken,
        take_listener_option(settings_.pools.empty() ? none : settings_.pools.back(), words));
    if (taken == 0) return fail(fmt::format("unknown argument '{}'", words[0]));
    if (settings_.pools.empty()) return fail(words[0] + " belongs behind a --listen");
    at_ += taken - 1;
    return {};
  }
  Result<> read_pool() {
    Pool pool;
    TRY(const std::string address, read_word("--listen"));
    TRY(pool.listen, parse_address("--listen", address));
    TRY(const std::string url, read_word("--listen " + address));
    TRY(pool.servers, client::parse_url(url));
    while (at_ < arguments_.size() && !arguments_[at_].starts_with('-')) {
      TRY(client::Deployment more, client::parse_url(arguments_[at_]));
      if (more.is_cluster || pool.servers.is_cluster)
        return fail("a cluster cannot be part of a ring: " + name_of(more.origins[0]));
      if (!client::have_same_login(more, pool.servers))
        return fail(fmt::format(
            "{}: all URLs of a ring need the same user, password and database, and TLS or none",
            name_of(more.origins[0])));
      ++at_;
      pool.servers.origins.push_back(std::move(more.origins[0]));
    }
    pool.name = address;
    settings_.pools.push_back(std::move(pool));
    return settings_.pools.back().servers.origins.size() > 1 ? set_ring("ketama") : Result<>();
  }
  Result<> set_ring(const std::string& ring) {
    if (settings_.pools.empty() || settings_.pools.back().servers.origins.size() < 2)
      return fail("--ring belongs behind a --listen with several URLs");
    client::Deployment& servers = settings_.pools.back().servers;
    if (servers.has_prefixes()) return fail("--ring belongs before --prefix");
    TRY(topology::Placement placement, parse_ring(ring, servers.origins));
    servers.placement = std::make_shared<const topology::Placement>(std::move(placement));
    return {};
  }

  const std::vector<std::string>& arguments_;
  std::size_t at_ = 0;
  Settings settings_;
  Duration timeout_ = 10s;
};

}  // namespace

Result<CommandLine> parse_command_line(const std::vector<std::string>& arguments) {
  return Parser(arguments).parse();
}

}  // namespace banyan::proxy
