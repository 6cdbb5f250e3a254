#include "dashboard/plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace banyan::dashboard {

std::vector<std::string> Plan::commands() const {
  std::vector<std::string> lines;
  for (const Step& step : steps)
    for (const Order& order : step.orders)
      lines.push_back(fmt::format("{}> {}", order.address, fmt::join(order.words, " ")));
  return lines;
}

std::string Plan::id() const { return fmt::format("{}\n{}", title, fmt::join(commands(), "\n")); }

Progress Plan::look(std::size_t step, const Survey& survey,
                    const std::vector<resp::Value>& replies) const {
  if (!newcomer.empty()) {
    if (survey.find_group(newcomer) == nullptr) return {.text = "Waiting for it to connect."};
    return {.state = Progress::State::done, .text = newcomer + " follows the primary."};
  }
  return promotion ? look_at_promotion(survey, *promotion)
                   : look_at_slots(*this, step, survey, replies);
}

Result<> check_unused(const Survey& survey, const std::string& address, const Facts& facts) {
  for (const auto& [known, node] : survey.nodes())
    if (known == address || node.facts.run_id == facts.run_id)
      return fail(known + " is a part of this deployment already");
  if (facts.mode != "standalone") return fail(address + " is a Sentinel or a node of a cluster");
  if (facts.is_replica) return fail(address + " is a replica of " + facts.primary);
  if (facts.is_loading) return fail(address + " loads its data");
  if (facts.keys > 0) return fail(fmt::format("{} is not empty: keys: {}", address, facts.keys));
  return {};
}

Result<Plan> plan_replica(const Survey& survey, const std::string& address, const Facts& facts,
                          const std::string& primary) {
  const Group* const group = survey.find_group(primary);
  if (group == nullptr || group->primary != primary) return fail(primary + " is no primary here");
  TRY_DO(check_unused(survey, address, facts));
  if (!facts.replicas.empty()) return fail(address + " has replicas");
  const Address to = *parse_address(primary);
  constexpr Duration kConnectionTime = 30s;
  return Plan{
      .title = fmt::format("Add {} to {}", address, group->name),
      .effects = {fmt::format("It gets the {} keys of {}, which makes a snapshot for it.",
                              survey.nodes().at(primary).facts.keys, primary),
                  "Its configuration file is not changed: it needs the line `replicaof`, too."},
      .steps = {{.orders = {{address, {"REPLICAOF", to.host, std::to_string(to.port)}}}}},
      .newcomer = address,
      .patience = kConnectionTime};
}

}  // namespace banyan::dashboard
