#include "protocols/sentinel/conf_lines.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/number.h"
#include "base/version.h"
#include "config/typed_line.h"
#include "config/words.h"
#include "protocols/quorum/timing.h"

namespace banyan::sentinel {
namespace {

using config::RawLine;
using Words = std::vector<std::string>;

constexpr std::int64_t kLeaseMsMax = quorum::kLeaseMax / 1ms;

Result<int> parse_port(const std::string& text) {
  const auto port = parse_int(text);
  if (!port || *port < 1 || *port > 65535) return fail("Invalid port number.");
  return static_cast<int>(*port);
}

Result<Epoch> parse_epoch(const std::string& text) {
  // Our own epochs may exceed the highest that we accept from others.
  const auto epoch = parse_unsigned(text);
  if (!epoch || *epoch >= 2 * quorum::kEpochMax) return fail("Invalid epoch '" + text + "'");
  return Epoch{*epoch};
}

Result<bool> parse_yes_no(const std::string& text) {
  if (equals_ignoring_case(text, "yes")) return true;
  if (equals_ignoring_case(text, "no")) return false;
  return fail("Please specify yes or no.");
}

std::unexpected<Error> fail_at(const RawLine& line, Bytes reason) {
  std::string text = "sentinel";
  for (const std::string& word : line.words) text += ' ' + config::quote_if_needed(word);
  return fail(
      fmt::format("*** FATAL CONFIG FILE ERROR (Redis {}) ***\n"
                  "Reading the configuration file, at line {} of {}\n>>> '{}'\n{}",
                  kRedisVersion, line.line, line.file, text, reason));
}

class Reader {
 public:
  explicit Reader(std::span<const RawLine> lines) : lines_(lines) {}

  Result<Configuration> read() {
    // Groups first: the file may name them further down, or in an included one.
    for (const RawLine& line : lines_)
      if (is_monitor(line)) TRY_DO(read_line(line));
    for (const RawLine& line : lines_)
      if (!is_monitor(line)) TRY_DO(read_line(line));
    for (const RawLine& line : lines_)
      if (is_monitor(line) && !result_.resolves_hostnames && !is_ip(line.words[2]))
        return fail_at(
            line,
            "The primary is given by a host name, which needs 'sentinel resolve-hostnames yes'.");
    return std::move(result_);
  }

 private:
  static bool is_monitor(const RawLine& line) {
    return !line.words.empty() && equals_ignoring_case(line.words[0], "monitor");
  }

  // If a line is invalid for Redis, read it again as it was probably meant.
  Result<> read_line(const RawLine& line) {
    Result<> result = read_words(line);
    if (result) return result;
    const auto typed = config::read_as_typed(line.words);
    if (!typed) return fail_at(line, result.error().text());
    if (read_words({typed->words, line.file, line.line})) return {};
    return fail_at(line, fmt::format("{} (the line has {})", result.error().text(), typed->cause));
  }

  Result<> read_words(const RawLine& line) {
    return is_monitor(line) ? read_monitor(line) : read_other(line.words);
  }

  GroupConfiguration* find(const std::string& name) {
    const auto found = std::ranges::find_if(
        result_.groups, [&](const auto& group) { return group.settings.name == name; });
    return found == result_.groups.end() ? nullptr : &*found;
  }

  // The file that holds our state is newer than a file that it includes.
  bool is_state_file(const std::string& file) const {
    return std::ranges::any_of(lines_, [&](const RawLine& line) {
      return line.file == file && line.words.size() == 2 &&
             equals_ignoring_case(line.words[0], "myid");
    });
  }

  Result<> read_monitor(const RawLine& line) {
    TRY(GroupConfiguration group, parse_group(std::span(line.words).subspan(1)));
    const std::string name = group.settings.name;
    if (GroupConfiguration* known = find(name)) {
      if (files_[name] == line.file)
        return fail("Another 'sentinel monitor' line already uses this name.");
      if (!is_state_file(line.file)) return {};
      *known = std::move(group);
    } else {
      result_.groups.push_back(std::move(group));
    }
    files_[name] = line.file;
    return {};
  }

  Result<> read_other(const Words& words) {
    if (words.empty()) return {};
    if (words.size() == 2)
      if (auto result = set_general(result_, words[0], words[1])) return *std::move(result);
    if (words.size() < 3) return fail("Unknown Sentinel directive, or wrong number of arguments.");
    GroupConfiguration* group = find(words[1]);
    if (!group) return fail("No 'sentinel monitor' line defines a primary with this name.");
    const std::string name = lower(words[0]);
    const std::span<const std::string> values = std::span(words).subspan(2);
    if (name == "config-epoch" && values.size() == 1) {
      TRY(group->config_epoch, parse_epoch(values[0]));
    } else if (name == "leader-epoch" && values.size() == 1) {
      TRY(group->vote_epoch, parse_epoch(values[0]));
    } else if (name == "lease" && values.size() == 1) {
      const auto ms = parse_int(values[0]);
      if (!ms || *ms < 0 || *ms > kLeaseMsMax) return fail("Invalid length of a lease.");
      group->lease = std::chrono::milliseconds(*ms);
    } else if ((name == "known-slave" || name == "known-replica") && values.size() == 2) {
      // The Sentinel of Redis also records tools that follow the primary, such as the relay.
      if (values[1] == "0") return {};
      TRY(const int port, parse_port(values[1]));
      add_once(group->replicas, Address{values[0], port}, group->primary);
    } else if (name == "known-sentinel" && (values.size() == 2 || values.size() == 3)) {
      return read_sentinel(*group, values);
    } else {
      return set_option(group->settings, name, values);
    }
    return {};
  }

  static void add_once(std::vector<Address>& to, Address address, const Address& except) {
    if (address != except && std::ranges::find(to, address) == to.end())
      to.push_back(std::move(address));
  }

  // Without an id (Redis before 2.8.12), wait for its next hello.
  static Result<> read_sentinel(GroupConfiguration& group, std::span<const std::string> values) {
    if (values.size() == 2) return {};
    TRY(const int port, parse_port(values[1]));
    if (!is_run_id(values[2])) return fail("The id of the Sentinel is not valid.");
    KnownSentinel known{{values[0], port}, values[2]};
    const bool is_known = std::ranges::any_of(group.sentinels, [&](const KnownSentinel& each) {
      return each.run_id == known.run_id || each.address == known.address;
    });
    if (!is_known) group.sentinels.push_back(std::move(known));
    return {};
  }

  std::span<const RawLine> lines_;
  Configuration result_;
  std::map<std::string, std::string> files_;  // of `monitor` lines, by the group's name
};

std::string ms(Duration duration) {
  return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(duration).count());
}

void write_group(const GroupConfiguration& group, std::vector<RawLine>& lines) {
  const GroupSettings& settings = group.settings;
  const std::string& name = settings.name;
  const auto add = [&](const char* directive, Words values) {
    values.insert(values.begin(), {directive, name});
    lines.push_back({std::move(values), {}, 0});
  };
  const auto add_if = [&](const char* directive, const std::string& value) {
    if (!value.empty()) add(directive, {value});
  };
  const auto port = [](const Address& address) { return std::to_string(address.port); };
  add("monitor", {group.primary.host, port(group.primary), std::to_string(settings.quorum)});
  if (settings.has_own_timeout()) add("down-after-milliseconds", {ms(settings.down_after)});
  add("failover-timeout", {ms(settings.failover_timeout)});
  add("parallel-syncs", {std::to_string(settings.parallel_syncs)});
  if (settings.reboot_down_after > 0s)
    add("master-reboot-down-after-period", {ms(settings.reboot_down_after)});
  // Redis does not know these four.
  if (group.lease > 0s) add("lease", {ms(group.lease)});
  if (settings.has_strict_history) add("strict-history", {"yes"});
  if (!settings.is_down_if_refused) add("down-if-refused", {"no"});
  if (const Address& owner = settings.preferred_primary; owner.port != 0)
    add("preferred-primary", {owner.host, port(owner)});
  add_if("notification-script", settings.notification_script);
  add_if("client-reconfig-script", settings.client_reconfig_script);
  add_if("auth-user", settings.auth_user);
  add_if("auth-pass", settings.auth_pass);
  for (const auto& [from, to] : settings.renamed_commands) add("rename-command", {from, to});
  add("config-epoch", {std::to_string(number(group.config_epoch))});
  add("leader-epoch", {std::to_string(number(group.vote_epoch))});
  for (const Address& replica : group.replicas) add("known-replica", {replica.host, port(replica)});
  for (const KnownSentinel& known : group.sentinels)
    add("known-sentinel", {known.address.host, port(known.address), known.run_id});
}

}  // namespace

std::optional<Result<>> set_general(Configuration& into, Bytes any_case, const std::string& value) {
  const std::string name = lower(any_case);
  const auto read = [](auto& to, auto parsed) -> Result<> {
    TRY(to, std::move(parsed));
    return {};
  };
  if (name == "myid") {
    if (!is_run_id(value)) return fail("The value of 'sentinel myid' is not a valid id.");
    into.run_id = value;
    return Result<>{};
  }
  if (name == "current-epoch") return read(into.current_epoch, parse_epoch(value));
  if (name == "announce-port") {
    return read(into.announced.port, value == "0" ? Result<int>(0) : parse_port(value));
  }
  if (name == "resolve-hostnames") return read(into.resolves_hostnames, parse_yes_no(value));
  if (name == "announce-hostnames") return read(into.announces_hostnames, parse_yes_no(value));
  if (name == "deny-scripts-reconfig")
    return read(into.denies_scripts_reconfig, parse_yes_no(value));
  if (name == "sentinel-pass" || name == "sentinel-pass-file") {  // each replaces the other
    into.password = name == "sentinel-pass" ? value : "";
    into.password_file = name == "sentinel-pass" ? "" : value;
    return Result<>{};
  }
  std::string* text = name == "announce-ip"     ? &into.announced.host
                      : name == "sentinel-user" ? &into.user
                                                : nullptr;
  if (!text) return std::nullopt;
  *text = value;
  return Result<>{};
}

Result<GroupConfiguration> parse_group(std::span<const std::string> words) {
  if (words.size() != 4) return fail("Unknown Sentinel directive, or wrong number of arguments.");
  const auto quorum = parse_int(words[3]);
  if (!quorum || *quorum < 1 || *quorum > 1'000'000) return fail("Quorum must be 1 or greater.");
  GroupConfiguration group{
      .settings = {.name = words[0], .quorum = static_cast<std::size_t>(*quorum)},
      .primary = {words[1], 0}};
  TRY(group.primary.port, parse_port(words[2]));
  if (words[0].empty() || words[0].find_first_of(", \r\n") != std::string::npos)
    return fail("Invalid master name.");
  if (words[1].empty()) return fail("Invalid master address.");
  return group;
}

Result<Configuration> read_lines(std::span<const RawLine> lines) { return Reader(lines).read(); }

std::vector<RawLine> write_lines(const Configuration& configuration) {
  std::vector<RawLine> lines;
  const auto add = [&](const char* name, std::string value) {
    lines.push_back({{name, std::move(value)}, {}, 0});
  };
  add("myid", configuration.run_id);
  add("current-epoch", std::to_string(number(configuration.current_epoch)));
  if (!configuration.announced.host.empty()) add("announce-ip", configuration.announced.host);
  if (configuration.announced.port != 0)
    add("announce-port", std::to_string(configuration.announced.port));
  if (configuration.resolves_hostnames) add("resolve-hostnames", "yes");
  if (configuration.announces_hostnames) add("announce-hostnames", "yes");
  add("deny-scripts-reconfig", configuration.denies_scripts_reconfig ? "yes" : "no");
  if (!configuration.user.empty()) add("sentinel-user", configuration.user);
  if (!configuration.password_file.empty())
    add("sentinel-pass-file", configuration.password_file);
  else if (!configuration.password.empty())
    add("sentinel-pass", configuration.password);
  for (const GroupConfiguration& group : configuration.groups) write_group(group, lines);
  return lines;
}

}  // namespace banyan::sentinel
