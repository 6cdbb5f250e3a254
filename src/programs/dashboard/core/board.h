// Board: what the page shows, as JSON: the deployment, its changes as server-sent events, and what
// has happened.
//
//     {"headline": "...", "level": "fine", "problems": [...], "groups": [...], "nodes": [...], ...}
//
// Invariants   A browser that applies whole() and then the events of every refresh() has the same
//              state as deployment().
// Threads      None. The time comes with refresh().
#pragma once

#include <map>
#include <string>

#include "json/writer.h"
#include "operations/judge.h"
#include "programs/dashboard/core/activity.h"
#include "programs/dashboard/core/history.h"
#include "programs/dashboard/core/latencies.h"
#include "programs/dashboard/core/operations.h"

namespace banyan::dashboard {

class Board {
 public:
  explicit Board(const client::Deployment& deployment) : survey_(deployment) {}

  Survey& survey() { return survey_; }
  const Survey& survey() const { return survey_; }
  Activity& activity_log() { return activity_; }
  History& history() { return history_; }
  Latencies& latencies() { return latencies_; }
  const Verdict& verdict() const { return verdict_; }  // of the last refresh()

  // What the other parts of the dashboard report. The next refresh() shows it.
  void set_proxies(std::vector<ProxyView> proxies) { proxies_ = std::move(proxies); }
  void set_alert_receivers(json::Fragment receivers) { alert_receivers_ = std::move(receivers); }
  void set_balance_findings(std::vector<Finding> all) { balance_findings_ = std::move(all); }
  // Sets a problem of the dashboard itself, which does not affect the headline. An empty text
  // clears it.
  void set_own_problem(const std::string& topic, std::string text);

  // Call this once a second. Returns the events that bring browsers up to date from the last
  // refresh. If the dashboard `has_paused`, its survey is old, and is no evidence of service.
  std::string refresh(UnixMs now, bool has_paused = false);

  std::string deployment() const;
  // Only users who may read data get the patterns of the keys.
  std::string activity(bool shows_keys = false) const;
  // Returns the events for a browser that has just connected.
  std::string whole() const;

 private:
  // What the page shows besides the nodes, as it was at the last refresh().
  struct Summary {
    std::string kind;
    std::int64_t slots = 0;
    std::string level, headline;
    json::Fragment problems, incidents, totals, groups, proxies, alerts;

    // Writes an object that has the members of the summary, followed by `more`.
    std::string write(json::Members more) const;
    bool operator==(const Summary&) const = default;
  };

  Summary summarize(UnixMs now);

  Survey survey_;
  Activity activity_;
  Latencies latencies_;
  Figures figures_;
  History history_;
  std::vector<ProxyView> proxies_;
  std::vector<Finding> balance_findings_;
  json::Fragment alert_receivers_{[](json::Writer& out) { out.array({}); }};
  std::map<std::string, std::string> own_problems_;  // by topic
  Verdict verdict_ = {.is_searching = true};
  std::map<std::string, UnixMs> problems_;  // when each problem began
  Summary summary_;
  std::map<std::string, json::Fragment> nodes_;
};

}  // namespace banyan::dashboard
