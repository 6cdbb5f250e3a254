// The status of a resource, and its events.
//
// Invariants   Neither is written unless something has changed, and neither has a password.
// Threads      None.
// Failure      The errors of the API server.
#pragma once

#include "balancer/report.h"
#include "deploy/health.h"
#include "deploy/step.h"
#include "programs/operator/owner.h"

namespace banyan::kubernetes {

// The place of the backups, as the status names it.
std::string destination_of(const deploy::Description& description);

// What one pass has found.
struct Report {
  // Begins with what earlier passes have done.
  explicit Report(const Object& resource);
  // Takes what the members say.
  void observe(const deploy::View& view, bool awaits_restore, UnixMs now);

  deploy::Step::Kind kind = deploy::Step::Kind::wait;
  std::string text;
  bool is_hibernated = false;

  std::optional<operations::Verdict> verdict;  // none: the members were not asked
  bool has_backups = false, has_new_destination = false;
  std::string primaries, version;
  int shards = 0;
  int copies = 0;                     // servers that are up, in the shard that has the fewest
  std::optional<UnixMs> last_backup;  // when the last verified one was begun

  bool has_started;  // its first data have come, or have begun to come from another Redis
  bool is_following, has_pod_monitor;
  std::string backup_destination;  // the one that the servers' reports are about
  std::string switchover, backup;  // the requests that were carried out
  std::optional<balancer::Report> balance;
};

// Returns whether the text of the report is a new one.
Result<bool> publish(const Api& api, const Owner& owner, const Report& report, UnixMs now);

}  // namespace banyan::kubernetes
