#include "config/docs.h"

#include <fmt/core.h>

#include <array>

#include "base/overloaded.h"
#include "config/setting.h"

namespace banyan::config {
namespace {

// As all_settings() orders the groups.
constexpr std::array kGroups = {"Network",
                                "Process",
                                "Logging",
                                "Replication",
                                "Persistence",
                                "Memory",
                                "Encodings",
                                "Cluster",
                                "Security",
                                "Limits",
                                "Search and filters",
                                "Time series",
                                "Settings without an effect"};

std::string bound(std::int64_t value, Notation notation) {
  if (notation == Notation::octal) return fmt::format("{:o}", value);
  return notation == Notation::decimal || value <= 0 ? fmt::format("{}", value)
                                                     : memory_text(value);
}

std::string range_of(const Integer& kind) {
  if (kind.notation == Notation::memory_or_percent) return "bytes, or a percentage";
  const std::string start =
      (kind.notation == Notation::memory ? "bytes: " : "") + bound(kind.low, kind.notation);
  if (kind.high == kInt64Max) return start + " or more";
  return start + " to " + bound(kind.high, kind.notation);
}

std::string names_of(const Choice& choice) {
  std::string text;
  for (const ChoiceName& name : choice.names)
    text += fmt::format("{}`{}`", text.empty() ? "" : ", ", name.name);
  return (choice.several ? "any of " : "") + text;
}

std::string values_of(const Kind& kind) {
  return std::visit(overloaded{
                        [](const Boolean&) -> std::string { return "`yes`, `no`"; },
                        [](const Integer& integer) { return range_of(integer); },
                        [](const Text&) -> std::string { return "text"; },
                        [](const Choice& choice) { return names_of(choice); },
                        [](const Special& special) { return std::string(special.values); },
                    },
                    kind);
}

// What is special about changing or showing it, as sentences behind its effect.
std::string remarks_on(const Setting& setting) {
  std::string text;
  if (setting.has(Flag::immutable)) text += " Can be set only at startup.";
  if (setting.has(Flag::guarded)) text += " CONFIG SET needs `enable-protected-configs`.";
  if (setting.has(Flag::denied_while_loading)) text += " CONFIG SET is refused during loading.";
  if (setting.has(Flag::sensitive)) text += " Never written to the log.";
  if (setting.has(Flag::hidden))
    text += " CONFIG GET returns it only when asked for its exact name.";
  return text;
}

void render(std::string& out, const Setting& setting, const Settings& defaults) {
  std::string names = fmt::format("`{}`", setting.name);
  for (const Alias& alias : setting.aliases)
    if (!alias.name.empty()) names += fmt::format(", `{}`", alias.name);
  const std::string value = to_text(setting, defaults);
  fmt::format_to(std::back_inserter(out), "| {} | {} | {} | {}{} |\n", names,
                 value.empty() ? "empty" : "`" + value + "`", values_of(setting.kind),
                 setting.summary, remarks_on(setting));
}

}  // namespace

std::string render_settings_md() {
  std::string out =
      "# Settings\n\nThis page lists the settings that a configuration file, the command line "
      "(`--port 7000`) and CONFIG SET\naccept. A change with CONFIG SET takes effect immediately, "
      "unless the setting can be set only at\nstartup. `./dev docs` generates this page from the "
      "tables in `src/config`.\n";
  const Settings defaults;
  const auto groups = all_settings();
  for (std::size_t i = 0; i < groups.size(); ++i) {
    fmt::format_to(std::back_inserter(out),
                   "\n## {}\n\n| Setting | Default | Values | Effect |\n|---|---|---|---|\n",
                   kGroups.at(i));
    for (const Setting& setting : groups[i]) render(out, setting, defaults);
  }
  return out;
}

}  // namespace banyan::config
