#include "programs/dashboard/balance_options.h"

#include "base/number.h"
#include "options/parse.h"
#include "options/period.h"

namespace banyan::dashboard {

options::Section balance_options(BalanceOptions& into) {
  const auto set_mode = [&into](const options::Given& given) -> Result<> {
    const auto* const name = std::ranges::find(balancer::kModeNames, given.value());
    if (name == balancer::kModeNames.end()) return given.refuse("expected load, dry-run or off");
    into.settings.mode = static_cast<balancer::Mode>(name - balancer::kModeNames.begin());
    into.is_given = true;
    return {};
  };
  const auto set_patience = [&into](const options::Given& given) -> Result<> {
    const std::int64_t ms = options::parse_period(given.value()).value_or(0);
    if (!balancer::is_patience(ms)) return given.refuse("expected a period from 4s to 24h");
    into.settings.patience = std::chrono::milliseconds(ms);
    return {};
  };
  const auto set_busy = [&into](const options::Given& given) -> Result<> {
    const std::int64_t percent = parse_int(given.value()).value_or(-1);
    if (percent < 0 || percent > 100) return given.refuse("expected a number from 0 to 100");
    into.settings.busy_percent = static_cast<int>(percent);
    return {};
  };
  return {.title = "Balancing",
          .options = {
              {.name = "--balance",
               .value = "MODE",
               .help = "With load, move the slots of a cluster when its load stays uneven. With "
                       "dry-run, only list what would be moved. The default is the key 'balance' "
                       "of --description, or else off.",
               .set = set_mode},
              {.name = "--balance-after",
               .value = "PERIOD",
               .help = "For how long a skew must last. The default is 3min.",
               .set = set_patience},
              {.name = "--balance-busy",
               .value = "PERCENT",
               .help = "Leave a shard alone while it uses less of its capacity. The default is 20.",
               .set = set_busy},
          }};
}

Result<> check_balance_options(const BalanceOptions& given, std::uint32_t map_slots) {
  if (!given.is_given && given.settings != balancer::Settings())
    return fail("--balance-after and --balance-busy need --balance");
  if (given.settings.mode != balancer::Mode::off && map_slots != 0)
    return fail("--balance needs a cluster, because sharded groups do not measure their slots");
  return {};
}

}  // namespace banyan::dashboard
