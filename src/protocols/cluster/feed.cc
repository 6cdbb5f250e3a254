#include "protocols/cluster/feed.h"

#include <fmt/format.h>

namespace banyan::cluster {
namespace {

constexpr Duration kShunned = 60s;  // a feeder that sent nothing

// Whether this replica gets its data from us, directly or through others.
bool depends_on_us(const Node* node, const State& state) {
  for (std::size_t steps = 0; node && steps < state.nodes.size(); ++steps) {
    if (node->id == state.id) return true;
    node = state.find(node->feeder);
  }
  return false;
}

const Node& choose_source(const Node& primary, const Step& step) {
  const State& state = step.state;
  const Node* feeder = state.find(state.self().feeder);
  const bool is_fit = feeder && feeder->is_working() && feeder->primary == primary.id &&
                      step.now >= state.shuns_feeder_until && !depends_on_us(feeder, state);
  return is_fit ? *feeder : primary;
}

}  // namespace

void keep_source(Step& step, Move move) {
  State& state = step.state;
  const Node* primary = state.my_primary();
  if (!primary || state.self().is_primary()) return;
  // If the feeder had failed, the cluster bus would have reported it earlier.
  const bool is_hungry = state.fed_by != primary->id && primary->is_working() &&
                         state.data.silence > 2 * state.settings.node_timeout;
  if (is_hungry) state.shuns_feeder_until = step.now + kShunned;
  const Node& source = choose_source(*primary, step);
  if (source.id == state.fed_by && move == Move::none) return;
  if (&source != primary)
    step.log(Level::notice, fmt::format("Replicating the data of {} from its replica {}.",
                                        primary->label(), source.label()));
  state.fed_by = source.id;
  step.out.push_back(Follow{primary->id, source.address, move});
}

}  // namespace banyan::cluster
