// Surveyor: keeps a Survey up to date by polling all its nodes.
//
// How it works  Each node has one connection. It is sent INFO every second, followed by those
//               inquiries of report.h that are due. If a round takes long, the node is sent only
//               INFO for ten times that long. An open connection outlives a certificate, a firewall
//               rule or a listener, so every kTrialInterval a new one is tried, as a client would.
// Threads       The event loop's thread.
// Failure       A node that fails, or does not reply within kReplyTimeout, is retried later.
#pragma once

#include <map>
#include <memory>

#include "client/line.h"
#include "operations/survey.h"

namespace banyan::operations {

struct SurveyorOptions {
  // These are tried in turn on a node that refuses the login of the deployment.
  std::vector<client::Login> other_logins = {};
  // Where a node is reached, if that is not its address.
  std::map<std::string, Address> doors = {};
  // A further inquiry for each server, and the receiver of its replies.
  Inquiry extra = {};
  std::function<void(const std::string& address, std::span<const resp::Value> replies)> on_extra =
      nullptr;
};

class Surveyor {
 public:
  static constexpr Duration kInterval = 1s, kReplyTimeout = 2s, kPauseMax = 10s;
  // A refused command is counted as an error on the server, so it is seldom repeated.
  static constexpr Duration kRefusalPause = 60s;
  static constexpr Duration kTrialInterval = 10s;

  Surveyor(Loop& loop, client::Deployment deployment, Survey& survey, SurveyorOptions options = {});
  ~Surveyor();
  Surveyor(const Surveyor&) = delete;
  Surveyor& operator=(const Surveyor&) = delete;

  // Begins and ends the polls of nodes that have come or gone. Call it after Survey::conclude().
  void follow_survey();
  // Whether each node has answered all questions or has failed, and no search is under way.
  bool has_asked_all() const;

 private:
  class Probe;
  class HelloListener;
  struct Search {  // a search for Sentinels
    std::unique_ptr<HelloListener> listener;
    Instant began;
  };

  void look_for_sentinels();

  Loop& loop_;
  client::Deployment deployment_;
  Survey& survey_;
  const SurveyorOptions options_;
  std::map<std::string, Search> searches_;  // by the name of a listed group, or else one for all
  std::map<std::string, std::unique_ptr<Probe>> probes_;  // by address
};

}  // namespace banyan::operations
