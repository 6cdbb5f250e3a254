#include "programs/dashboard/desk.h"

#include <fmt/format.h>

namespace banyan::dashboard {

ApiContext::ApiContext(Env& of, const client::Deployment& servers, Audit& log, Store& kept_in,
                       std::string at, const Monitoring& monitoring,
                       std::unique_ptr<HttpClient> http_client)
    : env(of),
      audit(log),
      store(kept_in),
      page(std::move(at)),
      http(std::move(http_client)),
      servers_use_tls(servers.login.is_encrypted),
      board(servers),
      caller(env.main_loop(), servers,
             [this](const std::string& address) {
               const auto& nodes = board.survey().nodes();
               const auto node = nodes.find(address);
               return node != nodes.end() && node->second.is_sentinel;
             }),
      jobs(env.main_loop(), board.survey(), caller,
           {.on_change =
                [this](const std::string& json) {
                  for (const Jobs::Job& job : jobs.all())
                    if (job.ended != 0 && job.progress.state == Progress::State::done)
                      board.survey().on_removed(job.plan.leaver, job.ended);
                  send(fmt::format("event: jobs\ndata: {}\n\n", json));
                },
            .on_end =
                [this](const Jobs::Job& job) {
                  (void)audit.write(job.user, "", "job ended",
                                    {{"job", job.number},
                                     {"state", name_of(job.progress.state)},
                                     {"text", job.progress.text}});
                },
            .keep = [this](const Jobs::Job& job,
                           Store::OnDone on_kept) { keeper.keep_job(job, std::move(on_kept)); }}),
      keeper(store, jobs, board.activity_log(), [this] { send(board.whole()); }),
      proxies(env.main_loop(), store, monitoring.proxies, monitoring.proxy_login),
      history_file(env, monitoring.history_file, board.history(),
                   [this, report = monitoring.log](const std::string& trouble) {
                     report(trouble.empty() ? "The history file is being written again." : trouble);
                     board.set_own_problem("history", trouble);
                   }),
      notifier(
          monitoring.alerts, store, *http,
          [this, report = monitoring.log](const alerts::Receiver& to, const std::string& error) {
            const std::string trouble =
                error.empty() ? "" : fmt::format("Alerts do not reach the {}: {}.", to.name, error);
            report(error.empty() ? fmt::format("Alerts reach the {} again.", to.name) : trouble);
            board.set_own_problem(to.url, trouble);
          }),
      walks(env.main_loop(), board.survey(), caller),
      census(walks, board.survey()),
      searches(env.main_loop(), walks) {
  if (servers.slots == 0) return;
  maps =
      std::make_unique<slots::MapKeeper>(env.main_loop(), store, board.survey(), caller, servers);
  moves = std::make_unique<slots::SlotMoves>(env, servers, store, board.survey(), caller, *maps);
  caller.map_answerer = [this](const std::string& address, const client::Words& words) {
    return moves->run(address, words);
  };
}

void ApiContext::on_refresh(const std::string& events) {
  if (!events.empty()) send(events);
  keeper.keep_activity();
  history_file.keep();
  notifier.look(board.survey(), board.verdict(), env.main_loop().now(), env.unix_ms());
  board.set_proxies(proxies.views());
  board.set_alert_receivers(
      json::Fragment([this](json::Writer& out) { notifier.write_receivers(out); }));
}

}  // namespace banyan::dashboard
