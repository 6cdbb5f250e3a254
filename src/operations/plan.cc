#include "operations/plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace banyan::operations {

std::vector<std::string> Plan::commands() const {
  std::vector<std::string> lines;
  if (!arguments.empty()) lines.push_back(fmt::format("{}", fmt::join(arguments, " ")));
  for (const Step& step : steps)
    for (const Order& order : step.orders)
      lines.push_back(fmt::format("{}> {}", order.address, fmt::join(order.words, " ")));
  return lines;
}

// The command line of a program does not show which changes the program will make, so the ID
// includes the effects.
std::string Plan::id() const {
  std::vector<std::string> lines = commands();
  if (!program.empty()) lines.insert(lines.end(), effects.begin(), effects.end());
  return fmt::format("{}\n{}", title, fmt::join(lines, "\n"));
}

std::vector<SlotMove> Plan::routes() const {
  std::vector<SlotMove> all;
  for (const Step& step : steps)
    for (const SlotMove& move : step.moves) {
      const auto route = std::ranges::find_if(
          all, [&](const SlotMove& each) { return each.from == move.from && each.to == move.to; });
      if (route == all.end()) {
        all.push_back(move);
      } else {
        route->slots.insert(route->slots.end(), move.slots.begin(), move.slots.end());
      }
    }
  for (SlotMove& route : all) route.slots = join_slots(std::move(route.slots));
  return all;
}

std::vector<Order> Plan::questions_at(std::size_t step) const {
  return is_chore() ? chore_questions(*this, step) : questions;
}

Progress Plan::look(std::size_t step, const Survey& survey,
                    const std::vector<resp::Value>& replies) const {
  if (mends()) return look_at_remedy(*this, survey);
  if (is_chore()) return look_at_chore(*this, step, survey, replies);
  return promotion ? look_at_promotion(survey, *promotion)
                   : look_at_slots(*this, step, survey, replies);
}

}  // namespace banyan::operations
