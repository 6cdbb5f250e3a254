// The options that turn the balancer on.
//
// Threads   None; pure functions.
// Failure   The error tells the user what is wrong.
#pragma once

#include "balancer/settings.h"
#include "options/table.h"

namespace banyan::dashboard {

struct BalanceOptions {
  balancer::Settings settings = {};
  bool is_given = false;  // by --balance
};

options::Section balance_options(BalanceOptions& into);
Result<> check_balance_options(const BalanceOptions& given, std::uint32_t map_slots);

}  // namespace banyan::dashboard
