// Resumes an interrupted step. A dashboard that stopped during a step may have sent all, some or
// none of the step's orders. Only the orders that have had no effect are sent again.
//
// Threads   None; pure functions.
#pragma once

#include "operations/plan.h"
#include "programs/dashboard/core/operations.h"

namespace banyan::dashboard {

// Returns whether the survey knows the servers of a plan. Until it does, all orders would seem to
// have had no effect.
bool is_seen(const Plan& plan, const Survey& survey);
// Returns the commands whose replies missing_orders() needs.
std::vector<Order> questions_after_interruption(const Plan& plan);
std::vector<Order> missing_orders(const Plan& plan, std::size_t step, const Survey& survey,
                                  const std::vector<resp::Value>& replies);

}  // namespace banyan::dashboard
