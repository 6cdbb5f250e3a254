#include "completion.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "config/setting.h"
#include "options/parse.h"

namespace banyan::manual {
namespace {

constexpr Bytes kFunction = R"(
_banyan() {
  local word=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD - 1]} words
  local program=${COMP_WORDS[0]##*/} first=1
  if [[ $program == banyan ]] && ((COMP_CWORD > 1)); then
    program=banyan-${COMP_WORDS[1]}
    first=2
  fi
  [[ $program != banyan-sentinel ]] || program=banyan-server
  if [[ $word == -* ]]; then
    words=$(_banyan_options "$program")
  elif [[ $program == banyan ]]; then
    words=$(compgen -c banyan-)
    words="$(_banyan_commands banyan) ${words//banyan-/}"
  elif [[ $program == banyan-server ]]; then
    words=$(_banyan_values "$before")
  elif ((COMP_CWORD == first)); then
    words=$(_banyan_commands "$program")
  fi
  COMPREPLY=($(compgen -W "$words" -- "$word"))
  [[ ${#COMPREPLY[@]} -gt 0 ]] || COMPREPLY=($(compgen -f -- "$word"))
}
)";

using Names = std::set<std::string>;

// Returns a function of bash that prints the words of the case that its argument names.
std::string lookup_function(Bytes name, Bytes cases) {
  return fmt::format("\n{}() {{\n  case $1 in\n{}  esac\n}}\n", name, cases);
}

std::string case_of(Bytes key, const Names& words) {
  if (words.empty()) return "";
  return fmt::format("  {}) echo \"{}\" ;;\n", key, fmt::join(words, " "));
}

// The words that a setting can take, if it is a choice.
Names values_of(const config::Kind& kind) {
  if (std::holds_alternative<config::Boolean>(kind)) return {"yes", "no"};
  Names words;
  if (const auto* choice = std::get_if<config::Choice>(&kind))
    for (const config::ChoiceName& name : choice->names) words.emplace(name.name);
  return words;
}

struct Entries {
  Names options, commands;
};

Entries entries_of(const options::Table& table, const Names& settings) {
  Entries entries;
  for (const options::Section& section : table) {
    for (const options::Option& option : section.options) {
      if (option.name == options::kAnySetting)
        entries.options.insert(settings.begin(), settings.end());
      else if (option.name.starts_with("--"))
        entries.options.emplace(option.name);
      else if (!option.name.empty() && !option.name.starts_with('-'))
        entries.commands.emplace(option.name);
    }
  }
  return entries;
}

}  // namespace

std::string render_completion(std::span<const options::Program> programs) {
  Names settings, names;
  std::string value_cases, option_cases, command_cases;
  for (const std::span<const config::Setting> group : config::all_settings()) {
    for (const config::Setting& setting : group) {
      const std::string option = fmt::format("--{}", setting.name);
      settings.insert(option);
      value_cases += case_of(option, values_of(setting.kind));
    }
  }
  for (const options::Program& program : programs) {
    std::string name(program.name);
    if (!name.contains(' ')) names.insert(name);
    if (!program.alias.empty()) names.emplace(program.alias);
    std::ranges::replace(name, ' ', '-');  // the script looks `banyan doctor` up as banyan-doctor
    const Entries entries = entries_of(program.table, settings);
    option_cases += case_of(name, entries.options);
    command_cases += case_of(name, entries.commands);
  }
  return fmt::format(
      "# Completion of bash for Banyan, made from the tables of options and settings.\n"
      "{}{}{}{}complete -o filenames -F _banyan {}\n",
      lookup_function("_banyan_options", option_cases),
      lookup_function("_banyan_commands", command_cases),
      lookup_function("_banyan_values", value_cases), kFunction, fmt::join(names, " "));
}

}  // namespace banyan::manual
