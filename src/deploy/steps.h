// The core of `banyan deploy` and of the operator: it compares a description with what the members
// report, and returns the next step. docs/internals/protocols/deployment.md explains the order of
// the steps.
//
// Invariants   A step depends on the view alone, so the caller may be killed at any time, and its
//              successor continues. Every step may be repeated. No member that runs is stopped or
//              restarted while a wanted one is out of step, unless it is cut off itself. The core
//              names only the first primary of a group or shard, and otherwise asks the Sentinels
//              or the cluster for a handover.
// Threads      None; pure functions.
// Failure      A step of the kind `blocked` says what a person has to do.
#pragma once

#include "deploy/step.h"

namespace banyan::deploy {

Step next_step(const View& view);
// Like next_step(), but first measures the slots if the step depends on their sizes.
Step decide(Wire& wire, View& view);

// Returns a step that changes users, or settings of which none can cost keys.
std::optional<Step> change_without_losses(const View& view);

// What the steps will change, as far as the view shows it, in sentences.
struct Outlook {
  std::vector<std::string> changes;
  std::vector<std::string> at_restart;  // settings that only a restart changes
  std::vector<std::string> losses;      // see losses.h
  std::vector<std::string> warnings;    // what could not be compared
  bool removes = false;
  bool creates = false;  // no member has data, or knows of another
};
Outlook outlook_of(const View& view);

}  // namespace banyan::deploy
