// Loading replicas: a restarted primary asks its replicas whether they are loading their files, and
// tells the core (protocols/cluster/comeback.h).
//
// Threads   The main worker's.
#pragma once

#include "node/cluster/slot_migration/membership.h"
#include "node/replication/member_survey.h"

namespace banyan::node {

void report_loading_replicas(Membership& member, MemberSurvey& survey);  // each tick

}  // namespace banyan::node
