// FT.CONFIG, which reads and changes the settings `search-*` under the names of RediSearch.
#include "config/table.h"
#include "node/search/commands/handlers.h"

namespace banyan::node {
namespace {

constexpr Bytes kSettingsPrefix = "search-";

std::string old_name_of(const config::Setting& setting) {
  std::string name = upper(setting.name.substr(kSettingsPrefix.size()));
  constexpr Bytes kInOneWord[] = {"MAX-AGGREGATE-RESULTS", "MAX-SEARCH-RESULTS",
                                  "MAX-PREFIX-EXPANSIONS", "MIN-PREFIX", "MIN-STEM-LEN"};
  if (std::ranges::count(kInOneWord, name) > 0) std::erase(name, '-');
  std::ranges::replace(name, '-', '_');
  return name;
}

std::vector<const config::Setting*> settings_named(Bytes wanted) {
  std::vector<const config::Setting*> found;
  for (const std::span<const config::Setting> group : config::all_settings())
    for (const config::Setting& setting : group)
      if (setting.name.starts_with(kSettingsPrefix) &&
          (wanted == "*" || equals_ignoring_case(wanted, old_name_of(setting))))
        found.push_back(&setting);
  return found;
}

std::string old_value_of(const config::Setting& setting, const config::Settings& settings) {
  const std::string value = config::to_text(setting, settings);
  return value == "yes" ? "true" : value == "no" ? "false" : value == "-1" ? "unlimited" : value;
}

Result<> check_number(const config::Setting& setting, Bytes text) {
  const auto* const range = std::get_if<config::Integer>(&setting.kind);
  if (range == nullptr) return {};
  const std::optional<std::int64_t> number = parse_int(text);
  if (!number)
    return search::fail_with_code("PARSE_ARGS", "Could not convert argument to expected type");
  if (*number >= range->low && *number <= range->high) return {};
  return search::fail_with_code(
      "PARSE_ARGS",
      fmt::format("Value is outside acceptable bounds: {} must be between {} and {} inclusive",
                  old_name_of(setting), range->low, range->high));
}

}  // namespace

Result<> get_search_settings(commands::Call& call) {
  const bool is_help = call.is(1, "HELP"), is_map = call.reply.protocol() == resp::Protocol::resp3;
  const std::vector<const config::Setting*> found =
      settings_named(call.size() > 2 ? call.arg(2) : "*");
  is_map ? call.reply.map(found.size()) : call.reply.array(found.size());
  for (const config::Setting* const setting : found) {
    if (!is_map) call.reply.array(is_help ? 5 : 2);
    call.reply.bulk(old_name_of(*setting));
    if (is_help && is_map) call.reply.map(2);
    if (is_help)
      for (const Bytes word : {Bytes("Description"), setting->summary, Bytes("Value")})
        call.reply.bulk(word);
    call.reply.bulk(old_value_of(*setting, node_of(call).settings()));
  }
  return {};
}

Result<> set_search_setting(commands::Call& call) {
  const std::vector<const config::Setting*> found = settings_named(call.arg(2));
  if (found.size() != 1) return search::fail_with_code("OPTION_INVALID", "Invalid option");
  TRY_DO(check_number(*found[0], call.arg(3)));
  const config::NameAndValue change{found[0]->name, call.is(3, "true")    ? "yes"
                                                    : call.is(3, "false") ? "no"
                                                                          : call.arg(3)};
  Node& node = node_of(call);
  const auto changed = node.config().set({&change, 1}, {.is_loading = node.policy().loading});
  for (const std::string& warning : node.config().take_warnings())
    node.logger().warning("{}", warning);
  TRY_DO(changed);
  call.reply.ok();
  return {};
}

search::Defaults defaults_of(commands::Call& call) {
  const config::Search& its = node_of(call).settings().search;
  const auto limit = [](std::int64_t given, std::int64_t most) {
    return given < 0 ? most : std::min(given, most);
  };
  const search::Defaults most;
  return {.dialect = its.dialect,
          .scorer = static_cast<search::Scorer>(its.scorer),
          .tanh_factor = its.tanh_factor,
          .prefix_min = its.prefix_min,
          .results_max = limit(its.results_max, most.results_max),
          .aggregated_max = limit(its.aggregated_max, most.aggregated_max),
          .groups_max = limit(its.groups_max, most.groups_max),
          .cursor_idle_max = its.cursor_idle_max,
          .seed = call.rng().next()};
}

}  // namespace banyan::node
