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
#include "programs/banyan/doctor/proxies.h"
#include "programs/banyan/doctor/services.h"
#include "programs/banyan/doctor/surroundings.h"
#include "programs/banyan/doctor/target.h"

namespace banyan::doctor {

namespace {

constexpr const char* kFilesOfPackage = "/etc/banyan/*.conf";
constexpr std::size_t kFilesMax = 1000;

using operations::Finding;
using operations::Level;

class Examination {
 public:
  Examination(Env& env, SetClientTls set_client_tls, Loop& loop, options::Words words)
      : env_(env),
        set_client_tls_(std::move(set_client_tls)),
        loop_(loop),
        words_(words),
        machine_(inspect_machine(env.files())) {}

  void examine(const Target& target, bool is_turned_off);
  // The services are named before the servers are examined, because they may explain findings.
  void expect(const Service& service) {
    if (!service.is_running && service.kind == "backup") known_.push_back(service.failure());
  }
  void examine(const Service& service);
  void examine(const std::string& url, const client::Deployment& servers) {
    print(url + "\n");
    if (servers.login.is_encrypted) (void)set_client_tls_({});
    examine_deployment(survey_of(loop_, servers));
  }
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
  void report_failure(const Target& target, const Error& why);
  void examine_server(const Target& target, RemoteServer& server, Node node);
  void examine_proxy(RemoteServer& proxy, const std::string& own_url);
  void examine_deployment(const operations::Survey& survey, operations::Companions companions = {});
  void report_findings(const std::vector<Finding>& findings);

  Env& env_;
  SetClientTls set_client_tls_;
  Loop& loop_;
  const options::Words words_;  // of the command line
  const Machine machine_;
  std::set<std::string>
      reported_;  // problems already printed; several servers may have the same one
  std::set<std::string> surveyed_;  // the run ids of the servers in the deployments examined so far
  std::vector<Finding> known_;      // that any deployment on this machine may suffer from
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
  if (is_proxy(info)) return program + ", proxy";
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
  if (why.text().contains("certificate"))
    remedy = "# Renew the certificate, or make both sides trust the authority of the other.";
  const Bytes end = why.text().ends_with('.') ? "" : ".";
  report([&](Advices& to) {
    to.push_back({fmt::format("No answer from {}{}", why.text(), end), remedy});
  });
}

// Reports why a server has not answered INFO. A server that has reached maxclients may close the
// connection before we have read its error, so we survey it before we call it unreachable. If it
// has refused INFO but answers the survey, we still report that refusal.
void Examination::report_failure(const Target& target, const Error& why) {
  const bool is_refusal = why.code() == Errc::custom;
  if (operations::concerns_login(why.text()) || why.code() == Errc::timed_out)
    return report_unreachable(target, why);
  const operations::Survey survey = survey_around(loop_, target.access, {});
  std::vector<Finding> findings = operations::judge(survey).findings;
  std::erase_if(findings,
                [](const Finding& its) { return its.code == operations::Code::no_servers; });
  const bool is_explained = std::ranges::any_of(
      survey.nodes(), [](const auto& its) { return its.second.turns_clients_away(); });
  if (!is_explained && !is_refusal) return report_unreachable(target, why);
  if (!is_explained)
    findings.push_back({Level::warn, operations::Code::node_refuses, "", std::string(why.text())});
  report_findings(findings);
}

// A Sentinel that has no primary configured yet is not expected to run either.
void Examination::examine(const Target& target, bool is_turned_off) {
  const bool waits_for_use =
      is_turned_off || (!target.loaded.config_file.empty() && target.loaded.sentinel &&
                        target.loaded.settings.sentinel.empty());
  const bool is_url_with_tls = target.access.is_encrypted && target.loaded.config_file.empty();
  const Result<> prepared = is_url_with_tls ? set_client_tls_({}) : prepare_tls(env_, target);
  RemoteServer server(loop_, target.access);
  const Result<Fields> info =
      prepared ? server.info() : Result<Fields>(std::unexpected(prepared.error()));
  if (!info && waits_for_use) return;
  print(fmt::format("{}{}\n", server.name(), info ? ": " + summary(*info) : ""));
  if (!prepared) return report_unreachable(target, prepared.error());
  if (!info) return report_failure(target, info.error());
  if (is_proxy(*info)) return examine_proxy(server, "");
  Node node{.address = target.access.address,
            .file = target.loaded.config_file,
            .service = target.service,
            .is_local =
                !target.access.address.path.empty() || machine_.is_own(target.access.address.host),
            .info = *info};
  report([&](Advices& to) { advise_on_address_conflict(node, to); });
  if (!is_sentinel(*info)) examine_server(target, server, std::move(node));
  // A Sentinel may watch other groups as well, so each one that the user names is surveyed anew.
  if (!surveyed_.contains(field(*info, "run_id")))
    examine_deployment(survey_around(loop_, target.access, *info));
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

// An incident is left out if all its findings were printed before.
void Examination::report_findings(const std::vector<Finding>& findings) {
  for (const operations::Incident& incident : operations::incidents_of(findings)) {
    level_ = std::max(level_, incident.level);
    bool is_new = false;
    for (const Finding& finding : incident.findings)
      is_new |= reported_.insert(finding.text).second;
    if (is_new) print("  " + operations::lines_of(incident, "  ") + "\n");
  }
  for (const Finding& finding : findings)
    if (finding.level == Level::fine)
      report(finding.level, finding.text, "  " + operations::lines_of(finding) + "\n");
}

void Examination::examine_deployment(const operations::Survey& survey,
                                     operations::Companions companions) {
  for (const auto& [address, node] : survey.nodes())
    if (node.is_up() && !node.is_sentinel) surveyed_.insert(node.facts.run_id);
  companions.findings.insert(companions.findings.end(), known_.begin(), known_.end());
  const operations::Verdict verdict = operations::judge(survey, companions);
  if (verdict.level == Level::bad && verdict.headline != verdict.incidents.front().cause().text)
    report(Level::bad, "Outage: " + verdict.headline,
           fmt::format("Outage: {}\n", verdict.headline));
  report_findings(verdict.findings);
}

// `own_url` is the one in the proxy's file, which may have the logins that its servers need.
void Examination::examine_proxy(RemoteServer& proxy, const std::string& own_url) {
  const ProxyReport found = ask_proxy(loop_, env_.files(), proxy, own_url);
  for (const client::Deployment& deployment : found.deployments) {
    const operations::Survey survey = survey_of(loop_, deployment);
    examine_deployment(survey, {.findings = found.failures_in(survey)});
  }
  report_findings(found.findings);
  report_findings(found.warnings);
}

void Examination::examine(const Service& service) {
  print(fmt::format("{}: {}\n", service.unit, service.is_running ? "running" : "not running"));
  if (!service.is_running) return report_findings({service.failure()});
  if (!service.tls.ca_certificate_file.empty()) (void)set_client_tls_(service.tls);
  for (const auto& [address, url] : service.listeners) {
    RemoteServer proxy(loop_, access_to_proxy(env_.files(), address, url));
    examine_proxy(proxy, url);
  }
  if (const Result<client::Deployment> source = deployment_at(env_.files(), service.source))
    examine_deployment(survey_of(loop_, *source), {.has_backups = service.kind == "backup"});
}

bool names_several(const client::Deployment& servers) {
  const client::Origin& origin = servers.origins.front();
  return servers.is_cluster || !origin.sentinel_group.empty() || origin.servers.size() > 1;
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
          "This command examines this machine, its services, running servers, Sentinels and "
          "proxies, and the groups or "
          "clusters to which they belong. It reports the cause of each incident, its consequences, "
          "and the lines that "
          "correct it.\n"
          "The exit status is 0 if nothing that could be examined is wrong, 1 if something is "
          "wrong, and 2 if the arguments are invalid.",
      .table = {
          {.title = "Arguments",
           .options = {
               {.more = "SERVER",
                .help = "A server, Sentinel or proxy, written as HOST:PORT, HOST PORT or a URL, or "
                        "the FILE.conf of any service. "
                        "The default is all services that have a file in /etc/banyan. The "
                        "environment variable REDISCLI_AUTH supplies the password of servers "
                        "that are named by their address.",
                .set = options::append(into.servers),
                .takes_rest = true},
               options::help_option(options::assign(into.wants_help, true)),
           }}}};
}

}  // namespace

options::Program describe_program() { return options::describe(declare_doctor); }

int run_doctor(Env& env, SetClientTls set_client_tls, std::span<const std::string> words) {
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
  const bool are_named = !wanted.empty();
  if (!are_named) wanted = config::expand_pattern(env.files(), kFilesOfPackage, kFilesMax);
  std::vector<Service> services;
  for (const std::string& word : wanted)
    if (is_file_of_service(word) && (are_named || is_in_use(env.files(), word)))
      services.push_back(inspect_service(env.files(), word));
  // The package's own server counts as turned off only if the machine has something else to run.
  const auto is_used = [&](const std::string& file) { return is_in_use(env.files(), file); };
  const bool has_chosen = !are_named && std::ranges::any_of(wanted, is_used);
  std::erase_if(wanted, is_file_of_service);
  if (wanted.empty() && services.empty()) wanted = {"127.0.0.1:6379"};
  Examination examination(env, std::move(set_client_tls), env.start_worker("connections"), words);
  for (const Service& service : services) examination.expect(service);
  bool is_misused = false;  // the remaining servers are still examined
  for (const std::string& word : wanted) {
    if (const Result<client::Deployment> servers = deployment_at(env.files(), word);
        servers && word.contains("://") && names_several(*servers)) {
      examination.examine(word, *servers);
      continue;
    }
    const Result<Target> target = target_of(env.files(), word);
    if (!target) {
      fmt::print(stderr, "{}\n", options::without_passwords(target.error().text(), words));
      is_misused = true;
      continue;
    }
    examination.examine(*target, has_chosen && !is_used(word));
  }
  for (const Service& service : services) examination.examine(service);
  examination.examine_machine();
  if (is_misused) return kMisused;
  if (examination.level() >= Level::warn) return kFound;
  fmt::print("Nothing {}is wrong.\n",
             examination.level() == Level::unknown ? "that could be examined " : "");
  return kNothingWrong;
}

}  // namespace banyan::doctor
