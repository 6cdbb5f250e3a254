// Relay: connects a Source to a Copier, and reports their state.
//
// Threads   The main loop's thread.
// Failure   An error is logged when it begins, once a minute while it lasts, and when it has ended.
//           An error that no retry can fix ends the program with exit code 1.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "changes/copier.h"
#include "changes/sources/source.h"
#include "programs/relay/command_line.h"
#include "programs/relay/series_check.h"

namespace banyan::relay {

// Returns the filter for the keys that are passed on. It selects the keys that the user asked for,
// except for the progress keys of relays and the slot map.
changes::Filter filter_for(const client::Deployment& source, bool has_server,
                           changes::Filter asked);

class Relay {
 public:
  using Log = std::function<void(const std::string&)>;
  // `settings` must outlive the Relay.
  Relay(Env& env, const CommandLine& settings, const changes::Copier::MakeOutput& make_output,
        Log log);
  ~Relay() { loop_.cancel(timer_); }
  Relay(const Relay&) = delete;
  Relay& operator=(const Relay&) = delete;

  void start();
  // Ends the program once everything that was read from the source has reached the target.
  void stop();

  const changes::Copier& copier() const { return copier_; }
  // Returns the reasons why the relay is not making progress at present.
  std::vector<std::string> troubles() const;

 private:
  void watch_source();
  void log_notice(const std::string& text);
  void log_troubles();

  Env& env_;
  Loop& loop_;
  const CommandLine& settings_;
  const Log log_;
  changes::Copier copier_;
  std::unique_ptr<changes::Source> source_;
  std::optional<SeriesCheck> series_check_;
  std::map<std::string, Instant> logged_;  // when each error was last logged
  bool had_troubles_ = false;
  // The same for each kind of notice that may be frequent.
  std::map<std::string, Instant> noticed_;
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::relay
