// SENTINEL CONFIG, SET and DEBUG: settings of a Sentinel, of a group, and for tests.
#include <algorithm>
#include <set>

#include "base/glob.h"
#include "node/sentinel/handlers.h"
#include "node/sentinel/replies.h"
#include "protocols/sentinel/conf_lines.h"

namespace banyan::node {

using namespace commands;
using sentinel::Sentinel;

namespace {

constexpr Bytes kLogLevel = "loglevel";
constexpr Bytes kSentinelSettings[] = {
    "resolve-hostnames", "announce-hostnames", "announce-ip", "announce-port",
    "sentinel-user",     "sentinel-pass",      kLogLevel};

std::string sentinel_setting(Node& node, Bytes name) {
  if (config::find_setting(name) != nullptr) {
    const std::string pattern(name);
    return node.config().get(std::span(&pattern, 1)).front().second;
  }
  const sentinel::Configuration now = node.sentinel()->sentinel().configuration();
  if (name == "announce-ip") return now.announced.host;
  if (name == "announce-port") return std::to_string(now.announced.port);
  if (name == "sentinel-pass") return now.password;
  if (name == "sentinel-user") return now.user;
  return (name == "resolve-hostnames" ? now.resolves_hostnames : now.announces_hostnames) ? "yes"
                                                                                          : "no";
}

Result<> get_sentinel_settings(Call& call) {
  std::vector<Bytes> names;
  for (const Bytes pattern : call.words.subspan(3))
    for (const Bytes name : kSentinelSettings)
      if (glob_match(pattern, name, true) && std::ranges::find(names, name) == names.end())
        names.push_back(name);
  // A Sentinel has no CONFIG GET, so it shows the settings that it shares with servers here, but
  // only when it is asked for their exact names.
  for (const Bytes name : call.words.subspan(3))
    if (const config::Setting* const setting = config::find_setting(name);
        setting != nullptr && !setting->has(config::Flag::sensitive) &&
        std::ranges::find(names, setting->name) == names.end())
      names.push_back(setting->name);
  call.reply.map(names.size());
  for (const Bytes name : names) {
    call.reply.bulk(name);
    call.reply.bulk(sentinel_setting(node_of(call), name));
  }
  return {};
}

// Changes all or none. The log level comes last, because only that can still be refused.
Result<> set_sentinel_settings(Call& call) {
  if (call.size() % 2 == 0)
    return fail(fmt::format("Missing argument '{}' value", call.arg(call.size() - 1)));
  Node& node = node_of(call);
  sentinel::Configuration general = driver_of(call).sentinel().configuration();
  std::vector<config::NameAndValue> levels;
  std::set<std::string> seen;
  for (std::size_t i = 3; i < call.size(); i += 2) {
    const std::string name = lower(call.arg(i)), value(call.arg(i + 1));
    if (!seen.insert(name).second)
      return fail(fmt::format("Duplicate argument '{}' to SENTINEL CONFIG SET", call.arg(i)));
    if (std::ranges::find(kSentinelSettings, name) == std::end(kSentinelSettings))
      return fail(fmt::format("Invalid argument '{}' to SENTINEL CONFIG SET", call.arg(i)));
    if (name == kLogLevel) {
      levels.emplace_back(name, value);
      continue;
    }
    const auto result = sentinel::set_general(general, name, value);
    if (!result || !*result)
      return fail(fmt::format("Invalid value '{}' to SENTINEL CONFIG SET '{}'", value, name));
  }
  if (!levels.empty()) {
    const auto changed = node.config().set(levels);
    if (!changed)
      return fail(fmt::format("Invalid value '{}' to SENTINEL CONFIG SET '{}'",
                              levels.front().second, kLogLevel));
  }
  driver_of(call).run(
      [&](Sentinel& core, Instant now, auto& out) { core.configure(general, now, out); });
  return reply_when_stored(call);
}

struct Period {
  Bytes name;
  Duration sentinel::Periods::* value;
};
constexpr Period kPeriods[] = {
    {"info-period", &sentinel::Periods::info},
    {"ping-period", &sentinel::Periods::ping},
    {"ask-period", &sentinel::Periods::ask},
    {"publish-period", &sentinel::Periods::publish},
    {"default-down-after", &sentinel::Periods::default_down_after},
    {"default-failover-timeout", &sentinel::Periods::default_failover_timeout},
    {"tilt-trigger", &sentinel::Periods::tilt_trigger},
    {"tilt-period", &sentinel::Periods::tilt},
    {"slave-reconf-timeout", &sentinel::Periods::replica_reconfiguration},
    {"min-link-reconnect-period", &sentinel::Periods::link_reconnect_min},
    {"election-timeout", &sentinel::Periods::election_timeout},
    {"script-max-runtime", &sentinel::Periods::script_runtime_max},
    {"script-retry-delay", &sentinel::Periods::script_retry_delay},
    {"stable-period", &sentinel::Periods::stable},
};

}  // namespace

Result<> sentinel_config(Call& call) {
  if (call.is(2, "get")) return get_sentinel_settings(call);
  if (call.is(2, "set") && call.size() > 4) return set_sentinel_settings(call);
  return fail(
      "Only SENTINEL CONFIG GET <param> [<param> <param> ...] / SET <param> <value> [<param> "
      "<value> ...] are supported.");
}

Result<> sentinel_set(Call& call) {
  TRY_DO(group_of(call));
  std::vector<sentinel::GroupOption> options;
  // A client that may not change scripts must not learn which files exist either.
  const bool may_change_scripts =
      !driver_of(call).sentinel().configuration().denies_scripts_reconfig;
  for (std::size_t i = 3; i < call.size();) {
    const Bytes name = call.arg(i++);
    const std::size_t count = sentinel::option_values(name);
    if (count == 0 || call.size() - i < count)
      return fail(fmt::format("Unknown option or number of arguments for SENTINEL SET '{}'", name));
    options.push_back({std::string(name), {}});
    for (std::size_t end = i + count; i < end; ++i) options.back().values.emplace_back(call.arg(i));
    const std::string& first = options.back().values.front();
    if (may_change_scripts && sentinel::is_script_option(name) && !first.empty() &&
        !driver_of(call).services().is_program(first))
      return fail(fmt::format("{} script seems non existing or non executable",
                              equals_ignoring_case(name, "notification-script")
                                  ? "Notification"
                                  : "Client reconfiguration"));
  }
  const std::string group(call.arg(2));
  TRY_DO(driver_of(call).run(
      [&](Sentinel& core, Instant now, auto& out) { return core.set(group, options, now, out); }));
  return reply_when_stored(call);
}

Result<> sentinel_debug(Call& call) {
  sentinel::Periods& periods = driver_of(call).sentinel().periods();
  if (call.size() == 2) {
    call.reply.map(std::size(kPeriods));
    for (const Period& period : kPeriods) {
      call.reply.bulk(upper(period.name));
      call.reply.bulk(std::to_string(milliseconds(periods.*period.value)));
    }
    return {};
  }
  sentinel::Periods changed = periods;
  for (std::size_t i = 2; i < call.size(); i += 2) {
    const auto period =
        std::ranges::find_if(kPeriods, [&](const Period& each) { return call.is(i, each.name); });
    if (period == std::end(kPeriods) || i + 1 == call.size())
      return fail(fmt::format("Unknown option or number of arguments for SENTINEL DEBUG '{}'",
                              call.arg(i)));
    const auto value = parse_int(call.arg(i + 1));
    if (!value || *value <= 0 || *value > 1'000'000'000)
      return fail(fmt::format("Invalid argument '{}' for SENTINEL DEBUG '{}'", call.arg(i + 1),
                              call.arg(i)));
    changed.*period->value = std::chrono::milliseconds(*value);
  }
  periods = changed;
  call.reply.ok();
  return {};
}

Result<> sentinel_simulate_failure(Call& call) {
  using Crash = SentinelDriver::Crash;
  Crash crash = Crash::never;
  for (std::size_t i = 2; i < call.size(); ++i) {
    if (call.is(i, "crash-after-election")) {
      crash = Crash::after_election;
    } else if (call.is(i, "crash-after-promotion")) {
      if (crash == Crash::never) crash = Crash::after_promotion;  // the election comes first
    } else if (call.is(i, "help")) {
      call.reply.array(2);
      call.reply.bulk("crash-after-election");
      call.reply.bulk("crash-after-promotion");
      return {};
    } else {
      return fail("Unknown failure simulation specified");
    }
  }
  driver_of(call).crash_at(crash);
  call.reply.ok();
  return {};
}

}  // namespace banyan::node
