// Reads the counters of all slots with CLUSTER SLOT-STATS.
//
// Threads   None; pure functions.
// Failure   The error says why the counters cannot be used.
#pragma once

#include "balancer/load.h"
#include "operations/caller.h"
#include "operations/survey.h"

namespace banyan::balancer {

// Asks each primary that answers for the statistics of its slots.
std::vector<operations::Order> slot_stats_questions(const operations::Survey& survey);
// Returns the figures by slot, in the units of Load times seconds.
Result<std::vector<Load>> read_slot_counters(std::span<const resp::Value> replies);

// Takes a reply to CLUSTER GETSLOTMIGRATIONS.
bool lists_running_migration(const resp::Value& migrations);

}  // namespace banyan::balancer
