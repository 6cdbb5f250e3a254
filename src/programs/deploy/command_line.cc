#include "programs/deploy/command_line.h"

#include <algorithm>
#include <array>

#include "options/parse.h"

namespace banyan::deploy {
namespace {

using Action = CommandLine::Action;

constexpr std::array<Bytes, 4> kActions = {"render", "apply", "restart", "prepare"};

options::Section command_section() {
  return {
      .title = "Commands",
      .options = {
          {.name = "render",
           .help = "Write a folder for each machine, with its configuration files, the list of "
                   "its systemd units, and the script that installs both."},
          {.name = "apply",
           .help = "Show what differs from the description, and then change the running "
                   "servers until nothing does. It may be interrupted and run again."},
          {.name = "restart",
           .help = "Restart all programs one after the other, replicas first, so that clients "
                   "are served throughout."},
          {.name = "prepare",
           .help =
               "Generate the configuration file of a server or Sentinel from its .described file, "
               "keeping the state that it has saved. The services run this before each start."},
      }};
}

options::Section description_options(CommandLine& told) {
  return {.title = "For render, apply and restart",
          .options = {
              {.more = "FILE", .help = "The description.", .set = options::append(told.files)},
              {.name = "--passwords",
               .value = "DIR",
               .help = "The folder with a file of passwords for each user. The default is "
                       "NAME.passwords beside the description. Missing files are generated.",
               .set = options::store(told.passwords)},
              {.name = "--local",
               .help = "Run everything on this machine: each machine becomes a loopback address, "
                       "and keeps its files below the folder of --out. This is meant for ./dev up, "
                       "which also starts the servers.",
               .set = options::assign(told.is_local, true)},
          }};
}

options::Section render_options(CommandLine& told) {
  return {.title = "For render",
          .options = {{.name = "--out",
                       .value = "DIR",
                       .help = "Where the folders of the machines are written.",
                       .set = options::store(told.out)}}};
}

options::Section rollout_options(CommandLine& told) {
  return {
      .title = "For apply and restart",
      .options = {
          {.name = "--dry-run",
           .help = "Only show the plan.",
           .set = options::assign(told.is_dry, true)},
          {.name = "--yes",
           .help = "Do not ask before a plan that removes servers.",
           .set = options::assign(told.is_confirmed, true)},
          {.name = "--allow-eviction",
           .help = "Do not ask before a plan that makes servers evict keys, refuse writes or "
                   "lose their data, or that gives up a lost shard. --yes does not include this.",
           .set = options::assign(told.allows_eviction, true)},
          {.name = "--timeout",
           .value = "SECONDS",
           .help = "Give up after this many seconds without progress. The default is 600.",
           .set = options::store_number(told.timeout_s, 1, 1'000'000)},
          {.name = "--tls-ca-cert-file",
           .value = "FILE",
           .help = "The certificate authority, if it is not at the path that the description "
                   "gives for the machines.",
           .set = options::store(told.ca_file)},
      }};
}

options::Section restart_options(CommandLine& told) {
  return {.title = "For restart",
          .options = {{.name = "--with",
                       .value = "COMMAND",
                       .help = "The shell command that restarts one program, which is named by the "
                               "variables HOST and UNIT. Without this option, you are asked to "
                               "restart each program when its turn has come.",
                       .set = options::store(told.with)}}};
}

options::Section prepare_options(CommandLine& told) {
  return {.title = "For prepare",
          .options = {{.name = "--run",
                       .value = "PROGRAM",
                       .help = "Then run this program with the file, in place of this process.",
                       .set = options::store(told.run)}}};
}

options::Program declare_deploy(CommandLine& told) {
  return {
      .name = "banyan-deploy",
      .summary = "set up and change a group or a cluster from one file",
      .version = options::version_of("deploy"),
      .forms = {"banyan-deploy render FILE --out DIR [OPTION...]",
                "banyan-deploy apply|restart FILE [OPTION...]",
                "banyan-deploy prepare FILE.described FILE.conf [--run PROGRAM]"},
      .description =
          "FILE is a description in YAML, which names the machines, the mode, the "
          "number of copies and more. /usr/share/doc/banyan/deployment.md lists its "
          "keys.",
      .table = {command_section(), description_options(told), render_options(told),
                rollout_options(told), restart_options(told), prepare_options(told),
                options::general_options(told.request)},
      .examples = {"banyan-deploy render shop.yaml --out machines", "banyan-deploy apply shop.yaml",
                   "banyan-deploy restart shop.yaml --with 'ssh root@$HOST systemctl "
                   "reload-or-restart $UNIT'"}};
}

options::Table table_for(Action action, CommandLine& told) {
  options::Table table = {description_options(told), options::general_options(told.request)};
  if (action == Action::render) table.push_back(render_options(told));
  if (action == Action::apply || action == Action::restart) table.push_back(rollout_options(told));
  if (action == Action::restart) table.push_back(restart_options(told));
  if (action == Action::prepare) table.push_back(prepare_options(told));
  return table;
}

}  // namespace

options::Program describe_program() { return options::describe(declare_deploy); }

Result<CommandLine> parse_command_line(options::Words words) {
  CommandLine told;
  const auto named = std::ranges::find(kActions, words.empty() ? "" : words[0]);
  if (named == kActions.end()) {
    if (options::parse({options::general_options(told.request)}, words) &&
        told.request != options::Request::run)
      return told;
    return fail("the first argument must be render, apply, restart or prepare");
  }
  told.action = static_cast<Action>(named - kActions.begin());
  TRY_DO(options::parse(table_for(told.action, told), words.subspan(1)));
  if (told.request != options::Request::run) return told;
  if (told.action == Action::prepare && told.files.size() != 2)
    return fail(
        "prepare needs two files: the .described file and the server's own configuration file");
  if (told.action != Action::prepare && told.files.size() != 1)
    return fail("expected exactly one description file");
  if (told.action == Action::render && told.out.empty()) return fail("render needs --out DIR");
  return told;
}

}  // namespace banyan::deploy
