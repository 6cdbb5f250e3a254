// Interruption: a plan whose dashboard has ended in the midst of a step may have given the orders
// of that step, some of them, or none. Only those that have had no effect are to be given again.
//
// Threads   None; pure functions.
#pragma once

#include "operations/plan.h"

namespace banyan::dashboard {

// Whether the servers of a plan are known: before that, all orders seem to have had no effect.
bool is_seen(const Plan& plan, const Survey& survey);
// What missing_orders() must know.
std::vector<Order> questions_after_interruption(const Plan& plan);
std::vector<Order> missing_orders(const Plan& plan, std::size_t step, const Survey& survey,
                                  const std::vector<resp::Value>& replies);

}  // namespace banyan::dashboard
