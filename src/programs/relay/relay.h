// Relay: connects a Source with a Copier, and says how they are.
//
// Threads   The main loop's.
// Failure   A trouble is logged when it begins, once a minute while it lasts, and when it has
//           ended. What can never succeed ends the program with exit code 1.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "changes/copier.h"
#include "changes/sources/source.h"
#include "programs/relay/command_line.h"

namespace banyan::relay {

// The keys that are passed on: those that the user wants, without the state of relays and slots.
changes::Filter filter_for(const client::Deployment& source, bool has_server,
                           changes::Filter asked);

class Relay {
 public:
  using Log = std::function<void(const std::string&)>;
  // `told` must outlive the Relay.
  Relay(Env& env, const CommandLine& told, const changes::Copier::MakeOutput& make_output, Log log);
  ~Relay() { loop_.cancel(timer_); }
  Relay(const Relay&) = delete;
  Relay& operator=(const Relay&) = delete;

  void start();
  // Ends the program once all that was taken from the source has arrived.
  void stop();

  const changes::Copier& copier() const { return copier_; }
  // Why it does not advance at present.
  std::vector<std::string> troubles() const;

 private:
  void watch_source();
  void log_notice(const std::string& text);
  void log_troubles();

  Env& env_;
  Loop& loop_;
  const CommandLine& told_;
  const Log log_;
  changes::Copier copier_;
  std::unique_ptr<changes::Source> source_;
  std::map<std::string, Instant> logged_;  // troubles, and when each was logged last
  bool had_troubles_ = false;
  std::map<std::string, Instant> noticed_;  // the same for kinds of notices that may come often
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::relay
