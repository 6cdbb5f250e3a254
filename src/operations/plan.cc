#include "operations/plan.h"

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

std::vector<Order> Plan::questions_at(std::size_t step) const {
  return is_chore() ? chore_questions(*this, step) : questions;
}

Progress Plan::look(std::size_t step, const Survey& survey,
                    const std::vector<resp::Value>& replies) const {
  if (is_chore()) return look_at_chore(*this, step, survey, replies);
  return promotion ? look_at_promotion(survey, *promotion)
                   : look_at_slots(*this, step, survey, replies);
}

}  // namespace banyan::dashboard
