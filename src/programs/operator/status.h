// The status of a resource, and its events.
//
// Invariants   Neither is written unless something has changed, and neither has a password.
// Threads      None.
// Failure      The errors of the API server.
#pragma once

#include "deploy/health.h"
#include "deploy/step.h"
#include "programs/operator/api.h"

namespace banyan::kubernetes {

// What one pass has found.
struct Report {
  deploy::Step::Kind kind = deploy::Step::Kind::wait;
  std::string text = {};
  std::optional<operations::Verdict> verdict = {};  // none: the members were not asked
  bool has_backups = false;
  bool has_started = false;  // its first data have come, or have begun to come from another Redis
};

// Returns whether the text of the report is a new one.
Result<bool> publish(const Api& api, const Object& resource, const Report& report, UnixMs now);

}  // namespace banyan::kubernetes
