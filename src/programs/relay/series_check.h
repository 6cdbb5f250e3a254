// SeriesCheck: warns if the source is a Redis with time series, of whose writes the relay will not
// pass on all effects. The stream of Redis lacks those of the settings ts-* and of compaction
// rules, so only a target server with the same settings and rules repeats them.
//
// Threads   The loop's thread.
// Failure   It asks again until the source has answered. The relay reports why it does not.
#pragma once

#include <functional>

#include "changes/replies.h"
#include "client/router.h"
#include "programs/relay/command_line.h"
#include "resp/series_settings.h"

namespace banyan::relay {

class SeriesCheck {
 public:
  // `settings` must outlive the object.
  SeriesCheck(Env& env, const CommandLine& settings, std::function<void(const std::string&)> log);
  ~SeriesCheck() { env_.main_loop().cancel(timer_); }
  SeriesCheck(const SeriesCheck&) = delete;
  SeriesCheck& operator=(const SeriesCheck&) = delete;

 private:
  using Take = std::function<void(const changes::Replies&)>;

  void ask(const client::Deployment& servers, const changes::Questions& questions,
           const Take& take);
  void on_source_settings(const resp::Value& reply);

  Env& env_;
  const CommandLine& settings_;
  const std::function<void(const std::string&)> log_;
  std::optional<client::Router> router_;  // only during a question
  std::optional<changes::RoutedLine> line_;
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::relay
