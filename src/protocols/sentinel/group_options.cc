// The settings of a group, by the names that sentinel.conf and SENTINEL SET give them.
#include <algorithm>

#include "base/number.h"
#include "protocols/sentinel/conf_lines.h"

namespace banyan::sentinel {
namespace {

using Values = std::span<const std::string>;

constexpr std::int64_t kMsMax = std::int64_t{1} << 40;  // so that sums of periods fit

Result<> set_duration(Duration& to, const std::string& text, std::int64_t least) {
  const auto value = parse_int(text);
  if (!value || *value < least || *value > kMsMax)
    return fail("Invalid number of milliseconds '" + text + "'");
  to = std::chrono::milliseconds(*value);
  return {};
}

Result<> set_flag(bool& to, const std::string& text) {
  if (!equals_ignoring_case(text, "yes") && !equals_ignoring_case(text, "no"))
    return fail("Please specify yes or no.");
  to = equals_ignoring_case(text, "yes");
  return {};
}

template <class Number>
Result<> set_count(Number& to, const std::string& text) {
  const auto value = parse_int(text);
  if (!value || *value < 1 || *value > 1'000'000)
    return fail("'" + text + "' is not a number of 1 or greater");
  to = static_cast<Number>(*value);
  return {};
}

struct Option {
  Bytes name;
  std::size_t values;
  Result<> (*set)(GroupSettings&, Values);
};

constexpr Option kOptions[] = {
    {"down-after-milliseconds", 1,
     [](GroupSettings& g, Values v) -> Result<> {
       const bool is_default = equals_ignoring_case(v[0], "default");
       g.down_after = GroupSettings::kDownAfter;
       if (!is_default) TRY_DO(set_duration(g.down_after, v[0], 1));
       g.is_default_chosen = !is_default && g.down_after == GroupSettings::kDownAfter;
       return {};
     }},
    {"failover-timeout", 1,
     [](GroupSettings& g, Values v) { return set_duration(g.failover_timeout, v[0], 1); }},
    {"parallel-syncs", 1,
     [](GroupSettings& g, Values v) { return set_count(g.parallel_syncs, v[0]); }},
    {"quorum", 1, [](GroupSettings& g, Values v) { return set_count(g.quorum, v[0]); }},
    {"master-reboot-down-after-period", 1,
     [](GroupSettings& g, Values v) { return set_duration(g.reboot_down_after, v[0], 0); }},
    {"primary-reboot-down-after-period", 1,
     [](GroupSettings& g, Values v) { return set_duration(g.reboot_down_after, v[0], 0); }},
    {"notification-script", 1,
     [](GroupSettings& g, Values v) -> Result<> {
       g.notification_script = v[0];
       return {};
     }},
    {"client-reconfig-script", 1,
     [](GroupSettings& g, Values v) -> Result<> {
       g.client_reconfig_script = v[0];
       return {};
     }},
    {"auth-pass", 1,
     [](GroupSettings& g, Values v) -> Result<> {
       g.auth_pass = v[0];
       return {};
     }},
    {"auth-user", 1,
     [](GroupSettings& g, Values v) -> Result<> {
       g.auth_user = v[0];
       return {};
     }},
    {"down-if-refused", 1,
     [](GroupSettings& g, Values v) { return set_flag(g.is_down_if_refused, v[0]); }},
    {"strict-history", 1,
     [](GroupSettings& g, Values v) { return set_flag(g.has_strict_history, v[0]); }},
    // "" and 0: none.
    {"preferred-primary", 2,
     [](GroupSettings& g, Values v) -> Result<> {
       const auto port = parse_int(v[1]);
       if (!port || *port < 0 || *port > 65535 || v[0].empty() != (*port == 0))
         return fail("Invalid address of a preferred primary");
       g.preferred_primary = {v[0], static_cast<int>(*port)};
       return {};
     }},
    // Renaming a command to itself removes the renaming.
    {"rename-command", 2,
     [](GroupSettings& g, Values v) -> Result<> {
       if (v[0].empty() || v[1].empty()) return fail("A command's name cannot be empty");
       const std::string name = upper(v[0]);
       g.renamed_commands.erase(name);
       if (!equals_ignoring_case(v[0], v[1])) g.renamed_commands[name] = v[1];
       return {};
     }},
};

const Option* find_option(Bytes name) {
  const auto found = std::ranges::find_if(
      kOptions, [&](const Option& option) { return equals_ignoring_case(option.name, name); });
  return found == std::end(kOptions) ? nullptr : found;
}

}  // namespace

Result<> set_option(GroupSettings& group, Bytes name, Values values) {
  const Option* option = find_option(name);
  if (!option || option->values != values.size())
    return fail("Unknown Sentinel directive, or wrong number of arguments.");
  return option->set(group, values);
}

bool is_script_option(Bytes name) {
  return equals_ignoring_case(name, "notification-script") ||
         equals_ignoring_case(name, "client-reconfig-script");
}

std::size_t option_values(Bytes name) {
  const Option* option = find_option(name);
  return option ? option->values : 0;
}

}  // namespace banyan::sentinel
