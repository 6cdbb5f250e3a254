// Runs the balancer (balancer/balancer.h) on the members of a resource.
#include "deploy/cluster_view.h"
#include "deploy/slot_moves.h"
#include "programs/operator/parts.h"

namespace banyan::kubernetes {
namespace {

using balancer::Balancer;
using deploy::Seen;

const Seen* surveyed_member(const deploy::View& view, const std::string& address) {
  return deploy::first_where(view, [&](const Seen& member) {
    return member.is_up() && deploy::surveyed_address(view, member) == address;
  });
}

// Neighbouring questions to one member share a connection.
std::vector<resp::Value> ask_members(const Scene& scene,
                                     const std::vector<operations::Order>& questions) {
  std::vector<deploy::Wire::Call> calls;
  for (const operations::Order& each : questions) {
    const Seen* const member = surveyed_member(scene.view, each.address);
    const std::string& reach = member != nullptr ? member->reach : each.address;
    if (calls.empty() || calls.back().address != reach) calls.push_back({reach, {}});
    calls.back().commands.push_back(each.words);
  }
  std::vector<resp::Value> all;
  for (std::size_t i = 0; deploy::Wire::Replies& replies : scene.tools.wire.call(calls)) {
    const std::size_t count = calls[i++].commands.size();
    if (replies)
      all.append_range(*std::move(replies));
    else
      all.insert(all.end(), count,
                 resp::Value::of_text(resp::Value::Kind::error, replies.error().describe()));
  }
  return all;
}

Result<> begin_move(const Scene& scene, const operations::SlotMove& move) {
  const Seen* const source = surveyed_member(scene.view, move.from);
  const Seen* const target = surveyed_member(scene.view, move.to);
  if (source == nullptr || target == nullptr) return fail("its servers are no members");
  return scene.tools.wire.order({deploy::call_for({source, target, move.slots})});
}

}  // namespace

std::optional<int> keep_balance(Scene& scene, std::span<const deploy::Step> steps) {
  const balancer::Settings& settings = scene.description.balance;
  std::optional<Balancer>& balancer = scene.tools.balancer;
  if (balancer && balancer->settings() != settings) balancer.reset();
  if (settings.mode == balancer::Mode::off) return scene.report.balance.reset(), std::nullopt;
  if (!balancer)
    balancer.emplace(settings, scene.report.balance.value_or(balancer::Report()).decisions);
  for (const Seen& member : scene.view.members)
    if (const deploy::Export* const failed = deploy::recently_failed_export(member))
      balancer->on_move_failed(failed->message + ".");
  for (const deploy::Step& step : steps)
    if (step.kind == deploy::Step::Kind::blocked) balancer->on_blocked(step.text);
  Env& env = scene.tools.env;
  const Balancer::Actions actions = balancer->look(deploy::survey_of(scene.view), !steps.empty(),
                                                   scene.tools.wire.now(), env.unix_ms());
  if (!actions.questions.empty()) {
    const std::vector<resp::Value> replies = ask_members(scene, actions.questions);
    balancer->on_replies(replies, scene.tools.wire.now());
  }
  if (actions.move)
    if (const Result<> begun = begin_move(scene, *actions.move); !begun)
      balancer->on_move_failed(begun.error().describe() + ".");
  scene.report.balance = balancer->report();
  return actions.shards;
}

}  // namespace banyan::kubernetes
