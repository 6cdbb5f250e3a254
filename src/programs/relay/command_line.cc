#include "programs/relay/command_line.h"

#include <fmt/core.h>

#include "base/number.h"
#include "client/url.h"

namespace banyan::relay {

const char* const kUsage =
    "Usage: banyan-relay SOURCE FILE [options]   every change as a line of JSON; - is the output\n"
    "       banyan-relay SOURCE URL [options]    every change to another Redis, or to Kafka\n"
    "       banyan-relay FILE.conf [options]     in each line an option, without its dashes\n"
    "       banyan-relay -v | --version\n"
    "       banyan-relay -h | --help\n"
    "\n"
    "SOURCE and URL name a server, or a group with its Sentinels:\n"
    "  redis://[user:password@]host[:port]\n"
    "  redis+sentinel://s1[:port],s2/group\n"
    "  kafka://broker1[:port],broker2/topic   for URL alone\n"
    "\n"
    "  --source SOURCE, --target FILE|URL   the two, for a FILE.conf\n"
    "  --values          what changed keys hold, instead of the commands; not for another Redis\n"
    "  --key PATTERN     only keys like this (user:*); it may be repeated\n"
    "  --database N      only this one; it may be repeated\n"
    "  --position FILE   where it notes how far it is (FILE.position; a Redis notes it itself)\n"
    "  --name NAME       of this relay, if several have one target (1)\n"
    "  --flush           empty the target before all data come\n"
    "  --kafka NAME=VALUE   a property of librdkafka; it may be repeated\n"
    "  --tls-ca-cert-file, --tls-cert-file, --tls-key-file FILE   for rediss://\n"
    "\n"
    "Example: banyan-relay redis://10.0.0.1 /var/spool/changes.json --key 'user:*'\n";

namespace {

Result<client::Deployment> parse_server(const std::string& url) {
  TRY(client::Deployment servers, client::parse_url(url));
  if (servers.is_cluster)
    return fail(url + ": a relay follows one primary; start one for each of the cluster's");
  return servers;
}

Result<> take_option(const std::string& option, const std::string& value, CommandLine& out) {
  if (option == "--key") {
    out.filter.keys.push_back(value);
  } else if (option == "--database") {
    const auto number = parse_unsigned(value);
    if (!number || *number > INT32_MAX) return fail("--database " + value + ": expected a number");
    out.filter.databases.insert(static_cast<std::int64_t>(*number));
  } else if (option == "--position") {
    out.position_file = value;
  } else if (option == "--name") {
    out.name = value;
  } else if (option == "--kafka") {
    out.kafka.properties.push_back(value);
  } else if (option == "--tls-ca-cert-file") {
    out.tls.ca_certificate_file = value;
  } else if (option == "--tls-cert-file") {
    out.tls.certificate_file = value;
  } else if (option == "--tls-key-file") {
    out.tls.key_file = value;
  } else {
    return fail(fmt::format("unknown argument '{}'", option));
  }
  return {};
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

}  // namespace

Result<CommandLine> parse_command_line(const std::vector<std::string>& arguments) {
  CommandLine out;
  std::string source, target;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& word = arguments[i];
    if (word == "-h" || word == "--help") return CommandLine{.mode = CommandLine::Mode::help};
    if (word == "-v" || word == "--version") return CommandLine{.mode = CommandLine::Mode::version};
    if (word == "--flush") {
      out.empties_target = true;
    } else if (word == "--values") {
      out.gives_values = true;
    } else if (!word.starts_with("--")) {
      if (!target.empty()) return fail(fmt::format("unknown argument '{}'", word));
      (source.empty() ? source : target) = word;
    } else if (i + 1 == arguments.size()) {
      return fail(word + " needs a value");
    } else if (word == "--source" || word == "--target") {
      (word == "--source" ? source : target) = arguments[++i];
    } else {
      TRY_DO(take_option(word, arguments[++i], out));
    }
  }
  if (source.empty() || target.empty())
    return fail("expected a source, and a target for its changes");
  TRY(out.source, parse_server(source));
  TRY_DO(take_end(target, out));
  if (out.gives_values && out.target) return fail("--values is for files, pipes and Kafka");
  return out;
}

}  // namespace banyan::relay
