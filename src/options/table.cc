#include "options/table.h"

#include <fmt/core.h>

#include "base/check.h"
#include "base/number.h"
#include "base/version.h"

namespace banyan::options {

const std::string& Given::value() const {
  CHECK(!values.empty());
  return values.front();
}

std::unexpected<Error> Given::refuse(Bytes reason) const {
  return fail(fmt::format("{}{}{}: {}", name, name.empty() ? "" : " ", value(), reason));
}

Result<std::int64_t> Given::number(std::int64_t least, std::int64_t most) const {
  const auto parsed = parse_int(value());
  if (parsed && *parsed >= least && *parsed <= most) return *parsed;
  return refuse(fmt::format("a number from {} to {} is needed", least, most));
}

Setter store(std::string& variable) {
  return [&variable](const Given& given) -> Result<> {
    variable = given.value();
    return {};
  };
}

Setter append(std::vector<std::string>& variable) {
  return [&variable](const Given& given) -> Result<> {
    variable.insert(variable.end(), given.values.begin(), given.values.end());
    return {};
  };
}

Option help_option(Setter set) {
  return {.name = "--help",
          .short_name = "-h",
          .help = "Print the help text and exit.",
          .set = std::move(set),
          .takes_rest = true};
}

Option version_option(Setter set) {
  return {.name = "--version",
          .short_name = "-v",
          .help = "Print the version and exit.",
          .set = std::move(set),
          .takes_rest = true};
}

Section general_options(Request& request) {
  return {.title = "General options",
          .options = {help_option(assign(request, Request::help)),
                      version_option(assign(request, Request::version))}};
}

std::string version_of(Bytes short_program_name) {
  return fmt::format("Banyan {} v={}", short_program_name, kBanyanVersion);
}

Program without_setters(Program program) {
  for (Section& section : program.table)
    for (Option& option : section.options) option.set = nullptr;
  return program;
}

}  // namespace banyan::options
