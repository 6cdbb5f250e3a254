#include "programs/relay/relay.h"

#include "changes/target_search.h"
#include "topology/slot_map.h"

namespace banyan::relay {
namespace {

constexpr Duration kLogTick = 100ms, kRepeatPause = 60s;

}  // namespace

changes::Filter filter_for(const client::Deployment& source, bool has_server,
                           changes::Filter asked) {
  const bool has_map = source.slots != 0;
  if (!has_server && !has_map) return asked;
  asked.test = [has_map](Bytes key) {
    return !key.starts_with(changes::kProgressPrefix) &&
           !(has_map && key == topology::SlotMap::kKey);
  };
  return asked;
}

Relay::Relay(Env& env, const CommandLine& settings, const changes::Copier::MakeOutput& make_output,
             Log log)
    : env_(env),
      loop_(env.main_loop()),
      settings_(settings),
      log_(std::move(log)),
      copier_(loop_,
              {.login = settings.source.login,
               .filter = filter_for(settings.source, settings.target.has_value(), settings.filter),
               .gives_values = settings.gives_values,
               .measures_lag = settings.metrics.has_value()},
              make_output,
              {.on_ready = [this] { watch_source(); },
               .on_position_mismatch = [this] { source_.reset(); },
               .on_notice = [this](const std::string& text) { log_notice(text); },
               .on_difference = [this](const std::string& why) { log_notice(why); },
               .on_fatal_error =
                   [this](const std::string& why) {
                     log_(why);
                     env_.stop(1);
                   }}) {}

void Relay::start() {
  copier_.start();
  log_troubles();
}

void Relay::stop() {
  copier_.stop([this] { env_.stop(0); });
}

void Relay::watch_source() {
  source_ = changes::watch_source(
      {env_, copier_, settings_.source, !settings_.target && !settings_.gives_values, log_});
  if (!series_check_) series_check_.emplace(env_, settings_, log_);
}

std::vector<std::string> Relay::troubles() const {
  std::vector<std::string> all = copier_.troubles();
  if (source_ != nullptr && !source_->trouble().empty()) all.push_back(source_->trouble());
  return all;
}

// Some notices can come with every change. Those that have the same text before the first colon are
// logged only once in each kRepeatPause.
void Relay::log_notice(const std::string& text) {
  if (!text.starts_with("shard ") && text.contains(':')) {
    const auto [last, is_new] = noticed_.try_emplace(text.substr(0, text.find(':')), loop_.now());
    if (!is_new && loop_.now() - last->second < kRepeatPause) return;
    last->second = loop_.now();
  }
  log_(text);
}

void Relay::log_troubles() {
  timer_ = loop_.call_after(kLogTick, [this] { log_troubles(); });
  const Instant now = loop_.now();
  std::erase_if(logged_, [now](const auto& each) { return now - each.second >= kRepeatPause; });
  const std::vector<std::string> all = troubles();
  if (all.empty() && std::exchange(had_troubles_, false)) {
    log_("the errors have cleared, and the relay continues");
    // An error that returns within five seconds is not logged again.
    for (auto& [trouble, at] : logged_) at = std::min(at, now - kRepeatPause + 5s);
  }
  for (const std::string& trouble : all) {
    if (!logged_.try_emplace(trouble, now).second) continue;
    had_troubles_ = true;
    log_(trouble);
  }
}

}  // namespace banyan::relay
