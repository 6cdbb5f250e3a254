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
#include "programs/dashboard/core/verdict.h"

namespace banyan::dashboard {

class Board {
 public:
  explicit Board(const client::Deployment& deployment) : survey_(deployment) {}

  Survey& survey() { return survey_; }
  const Survey& survey() const { return survey_; }
  Activity& activity_log() { return activity_; }
  const History& history() const { return history_; }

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
    json::Fragment problems, totals, groups;

    // Writes an object that has the members of the summary, followed by `more`.
    std::string write(json::Members more) const;
    bool operator==(const Summary&) const = default;
  };

  Summary summarize(const Verdict& verdict, UnixMs now);

  Survey survey_;
  Activity activity_;
  History history_;
  std::map<std::string, UnixMs> problems_;  // since when
  Summary summary_;
  std::map<std::string, json::Fragment> nodes_;
};

}  // namespace banyan::dashboard
