#include "programs/dashboard/core/interruption.h"

#include <algorithm>

namespace banyan::dashboard {
namespace {

bool has_primary(const Survey& survey, const std::string& address) {
  const Group* group = survey.find_group(address);
  return group != nullptr && !group->primary.empty();
}

bool is_promoted(const Promotion& promotion, const resp::Value& reply) {
  if (reply.items.size() < 2) return true;  // no reply, so an order would fail too
  // ROLE starts with "slave" on a replica. GET-MASTER-ADDR-BY-NAME returns a host and a port.
  return reply.items[0].text != "slave" &&
         address_text(reply.items[0].text, reply.items[1].text) != promotion.from;
}

}  // namespace

bool is_seen(const Plan& plan, const Survey& survey) {
  if (plan.promotion) return has_primary(survey, plan.promotion->to);
  if (!plan.leaver.empty()) return survey.find_group(plan.leaver) != nullptr;
  return std::ranges::all_of(plan.steps, [&](const Step& step) {
    return std::ranges::all_of(step.moves, [&](const SlotMove& move) {
      return has_primary(survey, move.from) && has_primary(survey, move.to);
    });
  });
}

std::vector<Order> questions_after_interruption(const Plan& plan) {
  if (!plan.promotion) return plan.questions;
  const Order& order = plan.steps[0].orders.at(0);
  if (order.words[0] != "SENTINEL" || order.words.size() < 3)
    return {{plan.promotion->to, {"ROLE"}}};
  return {{order.address, {"SENTINEL", "GET-MASTER-ADDR-BY-NAME", order.words.at(2)}}};
}

std::vector<Order> missing_orders(const Plan& plan, std::size_t step, const Survey& survey,
                                  const std::vector<resp::Value>& replies) {
  const std::vector<Order>& orders = plan.steps[step].orders;
  // A remedy was right for the state in which a user confirmed it, which may have passed.
  if (plan.mends()) return {};
  // SHUTDOWN is not repeated, because the server may have become a primary meanwhile.
  if (plan.is_chore()) return orders.at(0).words[0] == "SHUTDOWN" ? std::vector<Order>() : orders;
  if (plan.promotion) {
    const bool is_harmless = step > 0 || orders.at(0).words[0] == "REPLICAOF";  // safe to repeat
    return is_harmless || !is_promoted(*plan.promotion, replies.at(0)) ? orders
                                                                       : std::vector<Order>();
  }
  std::vector<Order> missing;
  for (std::size_t i = 0; i < orders.size(); ++i) {
    const SlotMove& move = plan.steps[step].moves.at(i);
    const auto asked = std::ranges::find(plan.questions, move.from, &Order::address);
    if (!has_begun(survey, move,
                   replies.at(static_cast<std::size_t>(asked - plan.questions.begin()))))
      missing.push_back(orders[i]);
  }
  return missing;
}

}  // namespace banyan::dashboard
