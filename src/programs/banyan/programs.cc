#include "programs/banyan/programs.h"

#include <fmt/format.h>

#include <algorithm>

#include "options/render.h"
#include "programs/banyan/command_line.h"

namespace banyan::front {

namespace {

constexpr Bytes kPrefix = "banyan-";

struct Known {
  Bytes name, what;
};
constexpr Known kKnown[] = {
    {"server", "run a server: banyan server /etc/banyan/banyan.conf"},
    {"sentinel", "run a Sentinel, which replaces a primary that fails"},
    {"deploy", "set up and change a group or a cluster from one file"},
    {"operator", "set up and change groups and clusters on Kubernetes"},
    {"check", "verify and repair data files"},
    {"proxy", "run a proxy in front of many servers"},
    {"dashboard", "run a web dashboard for the servers"},
    {"relay", "stream every change to a file, another Redis or Kafka"},
    {"backup", "take, list and verify backups, in a folder or in S3"},
    {"restore", "restore a backup to any second, into a directory or into running servers"},
};

}  // namespace

std::optional<std::string> find_program(Files& files, const std::string& folder, Bytes name) {
  if (name.empty() || name.starts_with('-') || name.find('/') != Bytes::npos) return std::nullopt;
  std::string path = fmt::format("{}/{}{}", folder, kPrefix, name);
  if (!files.exists(path)) return std::nullopt;
  return path;
}

std::string explain_absence(const std::string& folder, Bytes name) {
  if (std::ranges::find(kKnown, name, &Known::name) != std::end(kKnown))
    return fmt::format("{}{} is not installed in {}", kPrefix, name, folder);
  return fmt::format("there is no command '{}'; run `banyan` to list the commands", name);
}

std::string overview(Files& files, const std::string& folder) {
  const std::vector<std::string> names = files.list(folder).value_or(std::vector<std::string>{});
  options::Section installed = {.title = "Installed programs", .options = {}};
  for (const std::string& program : names) {
    if (!program.starts_with(kPrefix)) continue;
    const Bytes name = Bytes(program).substr(kPrefix.size());
    const auto* known = std::ranges::find(kKnown, name, &Known::name);
    installed.options.push_back(
        {.name = name, .help = known == std::end(kKnown) ? "" : known->what});
  }
  options::Program program = describe_program();
  program.table.insert(program.table.begin() + 1, std::move(installed));  // after the commands
  return options::render_help(program);
}

}  // namespace banyan::front
