#include "programs/relay/command_line.h"

#include <fmt/core.h>

#include "base/number.h"
#include "client/url.h"
#include "options/address.h"
#include "options/parse.h"

namespace banyan::relay {

namespace {

constexpr Bytes kKafka = "kafka://";

// Parses the TARGET argument.
Result<> take_target(const std::string& end, CommandLine& out) {
  if (end.starts_with(kKafka)) {
    const std::size_t slash = end.find('/', kKafka.size());
    if (slash == std::string::npos || slash + 1 == end.size())
      return fail(end + " does not name a topic; expected kafka://BROKER/TOPIC");
    out.kafka.brokers = end.substr(kKafka.size(), slash - kKafka.size());
    out.kafka.topic = end.substr(slash + 1);
    if (out.position_file.empty()) return fail("a Kafka target requires --position FILE");
  } else if (end.find("://") != std::string::npos) {
    TRY(out.target, client::parse_url(end));
    if (out.target->is_cluster) return fail(end + ": a cluster can be a source, but not a target");
  } else {
    out.file = end;
    if (out.position_file.empty() && end != "-") out.position_file = end + ".position";
  }
  return {};
}

// What the options set. The source and the target are interpreted when all options are known.
struct Variables {
  CommandLine settings;
  std::string source, target;
  std::uint32_t slots = 0;
  client::Login sentinels, target_sentinels;
};

Result<> take_operand(Variables& into, const std::string& word) {
  if (!into.target.empty()) return fail(fmt::format("unknown argument '{}'", word));
  (into.source.empty() ? into.source : into.target) = word;
  return {};
}

Result<> add_database(changes::Filter& filter, const options::Given& given) {
  const auto number = parse_unsigned(given.value());
  if (!number || *number > INT32_MAX) return given.refuse("expected a number");
  filter.databases.insert(static_cast<std::int64_t>(*number));
  return {};
}

Result<> set_slots(std::uint32_t& slots, const options::Given& given) {
  if (given.value() != "1024" && given.value() != "16384")
    return given.refuse("expected 1024 or 16384");
  slots = given.value() == "1024" ? 1024 : 16384;
  return {};
}

options::Section source_and_target_options(Variables& into) {
  return {
      .title = "Source and target",
      .options = {
          {.value = "SOURCE TARGET",
           .help = "The server whose changes the relay passes on, and the destination of those "
                   "changes. Both are described above.",
           .set =
               [&into](const options::Given& given) { return take_operand(into, given.value()); },
           .allows_dash = true},
          {.name = "--source",
           .value = "SOURCE",
           .help = "The source, as an option for use in a settings file.",
           .set = options::store(into.source)},
          {.name = "--target",
           .value = "TARGET",
           .help = "The target, as an option for use in a settings file.",
           .set = options::store(into.target)},
          {.name = "--slots",
           .value = "N",
           .help = "The source is one of several sharded groups that share N slots, where N is "
                   "1024 or 16384. The relay follows all of these groups.",
           .set = [&into](const options::Given& given) { return set_slots(into.slots, given); }},
      }};
}

options::Section output_options(CommandLine& settings) {
  return {.title = "What is passed on",
          .options = {
              {.name = "--values",
               .help = "Write the contents of changed keys instead of the commands that changed "
                       "them. This option cannot be used if the target is a Redis server.",
               .set = options::assign(settings.gives_values, true)},
              {.name = "--key",
               .value = "PATTERN",
               .help = "Pass on only the keys that match this pattern, such as user:*. The option "
                       "may be repeated.",
               .set = options::append(settings.filter.keys)},
              {.name = "--database",
               .value = "N",
               .help = "Pass on only the changes of this database. The option may be repeated.",
               .set =
                   [&settings](const options::Given& given) {
                     return add_database(settings.filter, given);
                   }},
              {.name = "--position",
               .value = "FILE",
               .help = "The file in which the relay records its position in the stream of changes. "
                       "If the target is a file, the default is TARGET.position. If the target is "
                       "a Redis server, the position is recorded on that server.",
               .set = options::store(settings.position_file)},
              {.name = "--name",
               .value = "NAME",
               .help = "The name that distinguishes this relay from other relays with the same "
                       "target. The default is 1.",
               .set = options::store(settings.name)},
              {.name = "--flush",
               .help = "With each full copy of the data, remove from the target the keys that the "
                       "source does not have, unless other relays write to the target.",
               .set = options::assign(settings.empties_target, true)},
              {.name = "--kafka",
               .value = "NAME=VALUE",
               .help = "Set a property of librdkafka. The option may be repeated.",
               .set = options::append(settings.kafka.properties)},
              {.name = "--tombstones",
               .help = "With --values and a Kafka topic, send a message without a payload for a "
                       "deleted key, so that compaction removes the key from the topic.",
               .set = options::assign(settings.kafka.sends_tombstones, true)},
          }};
}

options::Section operation_options(CommandLine& settings) {
  return {.title = "Operation",
          .options = {
              {.name = "--metrics",
               .value = "ADDRESS",
               .help = "Serve /metrics (for Prometheus), /health and /alive over HTTP at this "
                       "address, which is PORT or HOST:PORT.",
               .set = options::store_address(settings.metrics)},
              {.name = "--verify",
               .help = "Instead of copying, compare the source with a target server and list the "
                       "keys that differ. Both may be in use. The exit status is 0 if no key "
                       "differs, 1 if any key differs, and 2 if the comparison failed.",
               .set = options::assign(settings.verifies, true)},
          }};
}

options::Section tls_options(CommandLine& settings) {
  TlsOptions& tls = settings.tls;
  return {.title = "TLS, for URLs that begin with rediss://",
          .options = {
              {.name = "--tls-ca-cert-file",
               .value = "FILE",
               .help = "The certificates of the certificate authorities that the relay trusts. By "
                       "default, it trusts those of the system.",
               .set = options::store(tls.ca_certificate_file)},
              {.name = "--tls-cert-file",
               .value = "FILE",
               .help = "The certificate that the relay presents to servers that ask for one.",
               .set = options::store(tls.client_certificate_file)},
              {.name = "--tls-key-file",
               .value = "FILE",
               .help = "The private key of that certificate.",
               .set = options::store(tls.client_key_file)},
              {.name = "--tls-skip-name-check",
               .help = "Accept a server's certificate even if it was not issued for the host name "
                       "or IP address of that server. This requires --tls-ca-cert-file.",
               .set = options::assign(settings.checks_tls_names, false)},
          }};
}

Result<> check_tls(const CommandLine& settings) {
  if (settings.tls.client_certificate_file.empty() != settings.tls.client_key_file.empty())
    return fail("--tls-cert-file and --tls-key-file must be given together");
  // Anyone can get a certificate for some name from the system's certificate authorities, so they
  // prove nothing without the name check.
  if (!settings.checks_tls_names && settings.tls.ca_certificate_file.empty())
    return fail("--tls-skip-name-check needs --tls-ca-cert-file");
  return {};
}

options::Section sentinel_options(Variables& into) {
  return {.title = "Sentinels that require a password",
          .options = {
              {.name = "--sentinel-user",
               .value = "NAME",
               .help = "The user with which the relay logs in to the Sentinels of the source.",
               .set = options::store(into.sentinels.user)},
              {.name = "--sentinel-password",
               .value = "PASSWORD",
               .help = "The password with which the relay logs in to the Sentinels of the source. "
                       "The password in a URL is only for the servers.",
               .set = options::store(into.sentinels.password),
               .is_secret = true},
              {.name = "--target-sentinel-user",
               .value = "NAME",
               .help = "The user with which the relay logs in to the Sentinels of the target.",
               .set = options::store(into.target_sentinels.user)},
              {.name = "--target-sentinel-password",
               .value = "PASSWORD",
               .help = "The password with which the relay logs in to the Sentinels of the target.",
               .set = options::store(into.target_sentinels.password),
               .is_secret = true},
          }};
}

// `prefix` is the common prefix of the two options that have set `login`.
Result<> set_sentinel_login(client::Deployment* servers, const client::Login& login, Bytes prefix) {
  if (login.password.empty())
    return login.user.empty() ? Result<>()
                              : fail(fmt::format("{0}-user needs {0}-password", prefix));
  if (servers == nullptr || servers->origins[0].sentinel_group.empty())
    return fail(fmt::format("{}-password needs a URL that names Sentinels", prefix));
  servers->sentinel_login.user = login.user;
  servers->sentinel_login.password = login.password;
  return {};
}

options::Program declare_relay(Variables& into) {
  return {
      .name = "banyan-relay",
      .summary = "pass on every change of a Banyan or Redis server",
      .version = options::version_of("relay"),
      .forms = {"banyan-relay SOURCE TARGET [OPTION...]", "banyan-relay FILE.conf [OPTION...]"},
      .description =
          "The relay follows a primary of Banyan or Redis and passes every change on. It continues "
          "where it stopped after a restart, a broken connection or a failover. "
          "/usr/share/doc/banyan/relay.md describes its guarantees.\n"
          "SOURCE is the URL of a server, of a group and its Sentinels, or of a whole cluster:\n"
          "  redis://[user:password@]host[:port]\n"
          "  redis+sentinel://s1[:port],s2/group\n"
          "  redis+cluster://node1[:port],node2\n"
          "To keep a password out of the command line, end the URL with ?password-file=FILE.\n"
          "TARGET is a file or a pipe, which gets each change as a line of JSON; - stands for "
          "standard output. It may also be a Banyan or Redis server, with one of the first two "
          "URLs, or a Kafka topic:\n"
          "  kafka://broker1[:port],broker2/topic\n"
          "FILE.conf is a settings file such as /etc/banyan/relay.conf. Each of its lines is an "
          "option without the leading dashes.",
      .table = {source_and_target_options(into), output_options(into.settings),
                operation_options(into.settings), tls_options(into.settings),
                sentinel_options(into), options::general_options(into.settings.request)},
      .examples = {"banyan-relay redis://10.0.0.1 /var/spool/changes.json --key 'user:*'",
                   "banyan-relay redis+sentinel://10.0.0.1,10.0.0.2/mymaster "
                   "redis://backup.example --flush"}};
}

}  // namespace

options::Program describe_program() { return options::describe(declare_relay); }

Result<CommandLine> parse_command_line(const std::vector<std::string>& arguments) {
  Variables given;
  TRY_DO(options::parse(declare_relay(given).table, arguments));
  CommandLine& settings = given.settings;
  if (settings.request != options::Request::run) return settings;
  if (given.source.empty() || given.target.empty())
    return fail("expected a source, and a target for its changes");
  TRY(settings.source, client::parse_url(given.source));
  if (given.slots != 0 && settings.source.is_cluster)
    return fail("--slots is for sharded groups, not for a cluster");
  settings.source.slots = given.slots;
  TRY_DO(take_target(given.target, settings));
  TRY_DO(check_tls(settings));
  TRY_DO(set_sentinel_login(&settings.source, given.sentinels, "--sentinel"));
  TRY_DO(set_sentinel_login(settings.target ? &*settings.target : nullptr, given.target_sentinels,
                            "--target-sentinel"));
  if (settings.gives_values && settings.target)
    return fail("--values can be used only if the target is a file, a pipe or Kafka");
  if (settings.gives_values && !settings.kafka.topic.empty()) {
    const std::set<std::int64_t>& databases = settings.filter.databases;
    settings.kafka.subjects = {.plain_database = databases.size() == 1 ? *databases.begin() : 0};
  } else if (settings.kafka.sends_tombstones) {
    return fail("--tombstones needs --values and a Kafka target");
  }
  if (settings.verifies && !settings.target) return fail("--verify needs a server as its target");
  if (settings.name.empty()) return fail("--name must not be empty");
  return settings;
}

}  // namespace banyan::relay
