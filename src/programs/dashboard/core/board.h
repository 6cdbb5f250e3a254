// Board: what the page shows, as JSON: the deployment, its changes as server-sent events, and what
// has happened.
//
//     {"headline": "...", "level": "fine", "problems": [...], "groups": [...], "nodes": [...], ...}
//
// Invariants   A browser that takes the whole() and then every changes() has what deployment() is.
// Threads      None. The time comes with refresh().
#pragma once

#include <map>
#include <string>

#include "json/writer.h"
#include "operations/survey.h"
#include "programs/dashboard/core/activity.h"
#include "programs/dashboard/core/history.h"
#include "programs/dashboard/core/latencies.h"
#include "programs/dashboard/core/verdict.h"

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
  // A problem of the dashboard itself, which leaves the headline as it is. An empty text ends it.
  void set_own_problem(const std::string& topic, std::string text);

  // Once a second. Returns the events for browsers that have the board as it was before.
  std::string refresh(UnixMs now);

  std::string deployment() const;
  std::string activity() const;
  // The events for a browser that has nothing.
  std::string whole() const;

 private:
  // What the page shows besides the nodes, as it was at the last refresh().
  struct Summary {
    std::string kind;
    std::int64_t slots = 0;
    std::string level, headline;
    json::Fragment problems, totals, groups, proxies, alerts;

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
  json::Fragment alert_receivers_{[](json::Writer& out) { out.array({}); }};
  std::map<std::string, std::string> own_problems_;  // by topic
  Verdict verdict_ = {.is_searching = true};
  std::map<std::string, UnixMs> problems_;  // since when
  Summary summary_;
  std::map<std::string, json::Fragment> nodes_;
};

}  // namespace banyan::dashboard
