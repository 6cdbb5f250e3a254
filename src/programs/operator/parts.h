// The parts of a pass. Each looks after some objects of the resource, and runs whatever the others
// have found.
//
// Invariants   A part returns nothing only if its objects are as described.
// Threads      The caller's, which waits for the API server and the members.
// Failure      An error stops only the part in which it occurs.
#pragma once

#include "deploy/shape.h"
#include "programs/operator/obstacles.h"
#include "programs/operator/sets.h"
#include "programs/operator/status.h"
#include "programs/operator/tools.h"

namespace banyan::kubernetes {

using deploy::make_step;
using deploy::NextStep;
using deploy::Step;

// What a pass knows when its parts begin.
struct Scene {
  const Tools& tools;
  const Resource& resource;
  const deploy::Description& description;
  Inventory& inventory;
  const Obstacles obstacles;
  std::vector<Set> sets;
  deploy::View view;
  Report& report;
  bool are_servers_settled = false;  // keep_workloads() has found them as described
};

// routing.cc: the Services, and the labels that they select.
Result<NextStep> keep_routing(Scene& scene);
// Returns whether the Service for applications now leads to the proxies.
bool leads_to_proxies(const Scene& scene);
// Returns nothing if a client is served through that Service.
NextStep try_service(const Scene& scene);
Result<NextStep> keep_pod_monitor(Scene& scene);

// volumes.cc: the claims.
Result<NextStep> keep_volumes(Scene& scene);
// Stops Kubernetes from deleting the claims. A pass calls this even while the resource is paused,
// because that is when people scale its sets by hand.
Result<> retain_claims(Scene& scene);
// The claims outlive the resource and its record, so they carry the costly keys (held_changes.h)
// with which their servers have last run. The first function writes those of the scene. The second
// returns the scene's spec with those that it finds, and fails if there are none.
Result<> note_costly_keys(Scene& scene);
Result<Object> spec_of_claims(const Scene& scene);
// Writes the StatefulSet, or deletes it without its pods if its claim template is outdated.
Result<> keep_set(Scene& scene, const Set& set);

// workloads.cc: the members and the programs beside them.
Result<NextStep> keep_workloads(Scene& scene);
// Returns the step for a Job that has not completed. `remedy` ends the message if it has failed.
Step await_job(const Scene& scene, const Object& job, Bytes what, Bytes remedy);

// first_data.cc: the key `start`.
bool awaits_restore(const Scene& scene);
Result<NextStep> bring_first_data(Scene& scene);  // for settled members

// backup_destination.cc: the place of the backups that the status is about.
Result<NextStep> keep_backup_destination(Scene& scene);

// balancing.cc: the key `balance`. Returns the number of shards, if that is to change.
// `steps` are those that the other parts have taken in this pass.
std::optional<int> keep_balance(Scene& scene, std::span<const deploy::Step> steps);

// requests.cc: the key `requests`.
Result<NextStep> switch_over(Scene& scene);  // for settled members
Result<NextStep> request_backup(Scene& scene);

}  // namespace banyan::kubernetes
