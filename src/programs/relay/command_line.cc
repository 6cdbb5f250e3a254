#include "programs/relay/command_line.h"

#include <fmt/core.h>

#include "base/number.h"
#include "client/url.h"
#include "options/parse.h"

namespace banyan::relay {

namespace {

Result<client::Deployment> parse_server(const std::string& url) {
  TRY(client::Deployment servers, client::parse_url(url));
  if (servers.is_cluster)
    return fail(url + ": a relay follows one primary; start one for each of the cluster's");
  return servers;
}

constexpr Bytes kKafka = "kafka://";

// Where changes go.
Result<> take_end(const std::string& end, CommandLine& out) {
  if (end.starts_with(kKafka)) {
    const std::size_t slash = end.find('/', kKafka.size());
    if (slash == std::string::npos || slash + 1 == end.size()) return fail(end + " lacks a topic");
    out.kafka.brokers = end.substr(kKafka.size(), slash - kKafka.size());
    out.kafka.topic = end.substr(slash + 1);
    if (out.position_file.empty()) return fail("Kafka needs a --position FILE");
  } else if (end.find("://") != std::string::npos) {
    TRY(out.target, parse_server(end));
  } else {
    out.file = end;
    if (out.position_file.empty() && end != "-") out.position_file = end + ".position";
  }
  return {};
}

// What the options set. The source and the target are interpreted when all options are known.
struct Variables {
  CommandLine told;
  std::string source, target;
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

options::Section end_options(Variables& into) {
  return {
      .title = "Source and target",
      .options = {
          {.value = "SOURCE TARGET",
           .help = "The server whose changes are passed on, and the place where they go. Both "
                   "are described above.",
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
      }};
}

options::Section output_options(CommandLine& told) {
  return {
      .title = "What is passed on",
      .options = {
          {.name = "--values",
           .help = "Write the contents of changed keys instead of the commands that changed "
                   "them. This is not possible if the target is another Redis.",
           .set = options::assign(told.gives_values, true)},
          {.name = "--key",
           .value = "PATTERN",
           .help = "Pass on only the keys that match this pattern, such as user:*. The option "
                   "may be repeated.",
           .set = options::append(told.filter.keys)},
          {.name = "--database",
           .value = "N",
           .help = "Pass on only the changes of this database. The option may be repeated.",
           .set =
               [&told](const options::Given& given) { return add_database(told.filter, given); }},
          {.name = "--position",
           .value = "FILE",
           .help = "The file in which the relay records how far it has come. If the target is "
                   "a file, the default is TARGET.position. If the target is a Redis, the "
                   "position is recorded there.",
           .set = options::store(told.position_file)},
          {.name = "--name",
           .value = "NAME",
           .help = "The name of this relay, which tells it from other relays with the same "
                   "target. The default is 1.",
           .set = options::store(told.name)},
          {.name = "--flush",
           .help = "Empty the target before a full copy of the data arrives.",
           .set = options::assign(told.empties_target, true)},
          {.name = "--kafka",
           .value = "NAME=VALUE",
           .help = "Set a property of librdkafka. The option may be repeated.",
           .set = options::append(told.kafka.properties)},
      }};
}

options::Section tls_options(TlsOptions& tls) {
  return {.title = "TLS, for URLs that begin with rediss://",
          .options = {
              {.name = "--tls-ca-cert-file",
               .value = "FILE",
               .help = "The certificates of the authorities that the relay trusts.",
               .set = options::store(tls.ca_certificate_file)},
              {.name = "--tls-cert-file",
               .value = "FILE",
               .help = "The certificate that the relay presents to servers.",
               .set = options::store(tls.certificate_file)},
              {.name = "--tls-key-file",
               .value = "FILE",
               .help = "The private key of that certificate.",
               .set = options::store(tls.key_file)},
          }};
}

options::Program declare_relay(Variables& into) {
  return {
      .name = "banyan-relay",
      .summary = "pass every change of a Redis on",
      .version = options::version_of("relay"),
      .forms = {"banyan-relay SOURCE TARGET [OPTION...]", "banyan-relay FILE.conf [OPTION...]"},
      .description =
          "The relay follows a primary of Banyan or Redis and passes every change on. It "
          "continues where it stopped after a restart, a broken connection or a failover. "
          "/usr/share/doc/banyan/relay.md describes its guarantees.\n"
          "SOURCE is the URL of a server, or of a group and its Sentinels:\n"
          "  redis://[user:password@]host[:port]\n"
          "  redis+sentinel://s1[:port],s2/group\n"
          "TARGET is a file or a pipe, which gets each change as a line of JSON; - stands for "
          "standard output. It may also be another Redis, with a URL like that of the source, or "
          "a topic of Kafka:\n"
          "  kafka://broker1[:port],broker2/topic\n"
          "FILE.conf is a settings file such as /etc/banyan/relay.conf. Each of its lines is an "
          "option without the leading dashes.",
      .table = {end_options(into), output_options(into.told), tls_options(into.told.tls),
                options::general_options(into.told.request)},
      .examples = {"banyan-relay redis://10.0.0.1 /var/spool/changes.json --key 'user:*'",
                   "banyan-relay redis+sentinel://10.0.0.1,10.0.0.2/mymaster "
                   "redis://backup.example --flush"}};
}

}  // namespace

options::Program describe_program() { return options::describe(declare_relay); }

Result<CommandLine> parse_command_line(const std::vector<std::string>& arguments) {
  Variables given;
  TRY_DO(options::parse(declare_relay(given).table, arguments));
  CommandLine& told = given.told;
  if (told.request != options::Request::run) return told;
  if (given.source.empty() || given.target.empty())
    return fail("expected a source, and a target for its changes");
  TRY(told.source, parse_server(given.source));
  TRY_DO(take_end(given.target, told));
  if (told.gives_values && told.target) return fail("--values is for files, pipes and Kafka");
  return told;
}

}  // namespace banyan::relay
