// Gives the reports of the members to the survey, for its judge and its plans (src/operations).
//
// Invariants   Only members are asked, so any other node that they name counts as silent. A server
//              that has not joined yet is no part of the survey.
// Threads      None; pure functions.
#pragma once

#include "deploy/view.h"
#include "operations/judge.h"

namespace banyan::deploy {

operations::Survey survey_of(const View& view);
// The survey knows a member by the address that the other members have for it.
std::string surveyed_address(const View& view, const Seen& member);

}  // namespace banyan::deploy
