#include "programs/relay/series_check.h"

#include <fmt/format.h>

namespace banyan::relay {

using changes::Questions;
using changes::Replies;

SeriesCheck::SeriesCheck(Env& env, const CommandLine& settings,
                         std::function<void(const std::string&)> log)
    : env_(env), settings_(settings), log_(std::move(log)) {
  ask(settings.source, Questions().add({"INFO", "server"}).add({"INFO", "modules"}),
      [this](const Replies& info) {
        if (!resp::is_redis_with_series(info[0].text + info[1].text)) return;
        if (!settings_.target || !settings_.filter.keys.empty())
          log_(
              "warning: the source runs Redis, which does not replicate what a compaction rule "
              "writes, so a destination is updated only on a target server that has its source "
              "too");
        ask(settings_.source, Questions().add({"CONFIG", "GET", "ts-*"}),
            [this](const Replies& replies) { on_source_settings(replies[0]); });
      });
}

// Any one server of the deployment is asked. The router ends in a later turn than its callback.
void SeriesCheck::ask(const client::Deployment& servers, const Questions& questions,
                      const Take& take) {
  constexpr Duration kPause = 5s;
  client::Deployment first = servers;
  first.slots = 0;
  if (!first.is_cluster) first.origins.resize(1);
  Loop& loop = env_.main_loop();
  line_.emplace(router_.emplace(loop, std::move(first), random_seed(env_)));
  line_->ask({.is_readonly = true, .timeout = kPause}, Questions(questions),
             [=, this, &loop, &servers](const Result<Replies>& replies) {
               timer_ = loop.call_after(replies ? 0s : kPause, [=, this, &servers] {
                 line_.reset();
                 router_.reset();
                 replies ? take(*replies) : ask(servers, questions, take);
               });
             });
  router_->flush();
}

void SeriesCheck::on_source_settings(const resp::Value& reply) {
  if (!settings_.target) return;
  if (reply.is_error())
    return log_(
        "warning: the target needs the settings ts-* of the source, which cannot be read: " +
        reply.text);
  ask(*settings_.target, Questions().add({"CONFIG", "GET", "ts-*"}),
      [this, wanted = resp::changed_series_settings(reply)](const Replies& replies) {
        if (resp::changed_series_settings(replies[0]) != wanted)
          log_(
              "warning: the settings ts-* of the target differ from those of the source, which "
              "runs "
              "Redis, so new time series will differ too. Compare CONFIG GET ts-* on both");
      });
}

}  // namespace banyan::relay
