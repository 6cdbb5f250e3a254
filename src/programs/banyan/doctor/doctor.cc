#include "programs/banyan/doctor/doctor.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/number.h"
#include "config/include_paths.h"
#include "operations/judge.h"
#include "options/parse.h"
#include "options/passwords.h"
#include "options/render.h"
#include "programs/banyan/doctor/advice.h"
#include "programs/banyan/doctor/surroundings.h"
#include "programs/banyan/doctor/target.h"

namespace banyan::doctor {

namespace {

constexpr const char* kFilesOfPackage = "/etc/banyan/*.conf";
constexpr std::size_t kFilesMax = 1000;
// Their files hold options, not server settings.
constexpr Bytes kNoServers[] = {"proxy", "relay", "dashboard", "backup"};

using operations::Finding;
using operations::Level;

class Examination {
 public:
  Examination(Env& env, Loop& loop, options::Words words)
      : env_(env), loop_(loop), words_(words), machine_(inspect_machine(env.files())) {}

  void examine(const Target& target);
  void examine_machine() {
    report([&](Advices& to) { advise_on_machine(machine_, {}, to); });
  }
  // The worst level of all that was reported.
  Level level() const { return level_; }

 private:
  // Passwords are removed, because the user may have given a URL with one instead of an address.
  void print(Bytes text) const { fmt::print("{}", options::without_passwords(text, words_)); }
  template <class Advise>
  void report(Advise advise) {
    Advices found;
    advise(found);
    for (const Advice& each : found)
      report(Level::warn, each.problem, fmt::format("  {}\n      {}\n", each.problem, each.remedy));
  }
  void report(Level level, const std::string& problem, Bytes lines) {
    level_ = std::max(level_, level);
    if (reported_.insert(problem).second) print(lines);
  }
  void report_unreachable(const Target& target, const Error& why);
  void examine_server(const Target& target, RemoteServer& server, Node node);
  void examine_deployment(const Target& target, const Fields& info);

  Env& env_;
  Loop& loop_;
  const options::Words words_;  // of the command line
  const Machine machine_;
  std::set<std::string>
      reported_;  // problems already printed; several servers may have the same one
  std::set<std::string> surveyed_;  // the run ids of the servers in the deployments examined so far
  Level level_ = Level::fine;
};

// Whether clients without a user name need a password.
bool needs_login(RemoteServer& server, const Fields& settings) {
  const Result<resp::Value> user = server.ask({"ACL", "GETUSER", "default"});
  if (!user || user->items.size() < 2) return !field(settings, "requirepass").empty();
  return std::ranges::none_of(user->items[1].items,
                              [](const resp::Value& flag) { return flag.text == "nopass"; });
}

bool is_sentinel(const Fields& info) {
  return field(info, "redis_mode") == "sentinel" || field(info, "server_mode") == "sentinel";
}

std::string summary(const Fields& info) {
  const std::string program = product_of(info);
  if (is_sentinel(info)) return program + ", Sentinel";
  if (field(info, "role") == "slave")
    return fmt::format("{}, replica of {}:{}", program, field(info, "master_host"),
                       field(info, "master_port"));
  const std::string& replicas = field(info, "connected_slaves");
  return fmt::format("{}, primary with {} replica{}", program, replicas,
                     replicas == "1" ? "" : "s");
}

void Examination::report_unreachable(const Target& target, const Error& why) {
  const std::string file = target.loaded.config_file;
  std::string remedy = file.empty()
                           ? "banyan server --port " + std::to_string(target.access.address.port)
                           : "banyan server " + file;
  if (!target.service.empty())
    remedy = fmt::format("systemctl restart {0}; journalctl -u {0}", target.service);
  if (why.text().find("NOAUTH") != Bytes::npos || why.text().find("WRONGPASS") != Bytes::npos)
    remedy = "REDISCLI_AUTH=... banyan doctor " + target.access.address.to_string();
  const Bytes end = why.text().ends_with('.') ? "" : ".";
  report([&](Advices& to) {
    to.push_back({fmt::format("No answer from {}{}", why.text(), end), remedy});
  });
}

void Examination::examine(const Target& target) {
  const bool waits_for_use =  // a Sentinel that has no primary configured yet
      !target.loaded.config_file.empty() && target.loaded.sentinel &&
      target.loaded.settings.sentinel.empty();
  const Result<> prepared = prepare_tls(env_, target);
  RemoteServer server(loop_, target.access);
  const Result<Fields> info =
      prepared ? server.info() : Result<Fields>(std::unexpected(prepared.error()));
  if (!info && waits_for_use) return;
  print(fmt::format("{}{}\n", server.name(), info ? ": " + summary(*info) : ""));
  if (!info) return report_unreachable(target, info.error());
  Node node{.address = target.access.address,
            .file = target.loaded.config_file,
            .service = target.service,
            .is_local =
                !target.access.address.path.empty() || machine_.is_own(target.access.address.host),
            .info = *info};
  report([&](Advices& to) { advise_on_address_conflict(node, to); });
  if (!is_sentinel(*info)) examine_server(target, server, std::move(node));
  if (!surveyed_.contains(field(*info, "run_id"))) examine_deployment(target, *info);
}

void Examination::examine_server(const Target& target, RemoteServer& server, Node node) {
  node.settings = server.config("*").value_or(Fields{});
  node.needs_login = needs_login(server, node.settings);
  if (!node.file.empty()) node.clients_wanted = target.loaded.settings.network.clients_max;
  if (node.is_local) {
    node.process = inspect_process(env_.files(), number(node.info, "process_id"));
    const auto sync = measure_sync(env_.files(), field(node.settings, "dir"));
    if (sync) node.sync = *sync;
  }
  report([&](Advices& to) {
    if (node.is_local) advise_on_machine(machine_, node, to);
    advise_on_node(node, to);
  });
}

// A Sentinel may watch other groups as well, so each one that the user names is surveyed anew.
void Examination::examine_deployment(const Target& target, const Fields& info) {
  const operations::Survey survey = survey_around(loop_, target.access, info);
  for (const auto& [address, node] : survey.nodes())
    if (node.is_up() && !node.is_sentinel) surveyed_.insert(node.facts.run_id);
  for (const Finding& finding : operations::judge(survey).findings)
    report(finding.level, finding.text, "  " + operations::lines_of(finding) + "\n");
}

// Joins the two words HOST PORT into HOST:PORT.
void join_addresses(std::vector<std::string>& words) {
  for (std::size_t i = 0; i + 1 < words.size(); ++i) {
    const std::string& host = words[i];
    if (host.ends_with(".conf") || host.find_first_of("/:") != std::string::npos ||
        parse_int(host) || !parse_int(words[i + 1]))
      continue;
    words[i] += ":" + words[i + 1];
    words.erase(words.begin() + static_cast<std::ptrdiff_t>(i) + 1);
  }
}

struct Arguments {
  std::vector<std::string> servers;
  bool wants_help = false;
};

options::Program declare_doctor(Arguments& into) {
  return {
      .name = "banyan doctor",
      .summary = "find problems of this machine and its servers, and show how to fix them",
      .forms = {"banyan doctor [SERVER...]"},
      .description =
          "This command examines this machine, running servers and Sentinels, and the groups or "
          "clusters to which they belong. It reports each problem together with the line that "
          "corrects it.\n"
          "The exit status is 0 if nothing that could be examined is wrong, 1 if something is "
          "wrong, and 2 if the arguments are invalid.",
      .table = {{.title = "Arguments",
                 .options = {
                     {.more = "SERVER",
                      .help = "A server or Sentinel, written as HOST:PORT, HOST PORT or FILE.conf. "
                              "The default is all servers that have a file in /etc/banyan. The "
                              "environment variable REDISCLI_AUTH supplies the password of servers "
                              "that are named by their address.",
                      .set = options::append(into.servers),
                      .takes_rest = true},
                     options::help_option(options::assign(into.wants_help, true)),
                 }}}};
}

}  // namespace

options::Program describe_program() { return options::describe(declare_doctor); }

int run_doctor(Env& env, std::span<const std::string> words) {
  Arguments arguments;
  const options::Program program = declare_doctor(arguments);
  if (const Result<> read = options::parse(program.table, words); !read) {
    fmt::print(stderr, "{}\n\n{}", options::without_passwords(read.error().text(), words),
               options::render_help(program));
    return kMisused;
  }
  if (arguments.wants_help) {
    fmt::print("{}", options::render_help(program));
    return kNothingWrong;
  }
  std::vector<std::string>& wanted = arguments.servers;
  join_addresses(wanted);
  if (wanted.empty()) {
    wanted = config::expand_pattern(env.files(), kFilesOfPackage, kFilesMax);
    std::erase_if(wanted, [](const std::string& path) {  // proxy.conf, proxy@6391.conf
      const std::string name = path.substr(path.rfind('/') + 1);
      return std::ranges::any_of(kNoServers, [&](Bytes each) { return name.starts_with(each); });
    });
  }
  if (wanted.empty()) wanted = {"127.0.0.1:6379"};
  Examination examination(env, env.start_worker("connections"), words);
  bool is_misused = false;  // the remaining servers are still examined
  for (const std::string& word : wanted) {
    const Result<Target> target = target_of(env.files(), word);
    if (!target) {
      fmt::print(stderr, "{}\n", options::without_passwords(target.error().text(), words));
      is_misused = true;
      continue;
    }
    examination.examine(*target);
  }
  examination.examine_machine();
  if (is_misused) return kMisused;
  if (examination.level() >= Level::warn) return kFound;
  fmt::print("Nothing {}is wrong.\n",
             examination.level() == Level::unknown ? "that could be examined " : "");
  return kNothingWrong;
}

}  // namespace banyan::doctor
