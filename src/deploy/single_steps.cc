// The steps for a single server, which has neither replicas nor Sentinels.
#include "deploy/shape.h"

namespace banyan::deploy {
namespace {

// The volume of the server may come from a group in which it was a replica.
NextStep join_single(const View& view) {
  if (NextStep step = wait_for_absent(view)) return step;
  const Seen& server = view.members.front();
  if (server.facts.is_loading)
    return make_step(Step::Kind::wait, "Waiting for {} to load its data.", server.name);
  if (server.facts.is_replica)
    return sending(fmt::format("Making {} the primary.", server.name),
                   {{server.reach, {{"REPLICAOF", "NO", "ONE"}, {"CONFIG", "REWRITE"}}}});
  return std::nullopt;
}

}  // namespace

Mode single_mode() {
  return {.join = join_single,
          .reshape = [](const View&) { return NextStep(); },
          .hand_over = [](const View&, const Seen&) { return NextStep(); },
          .finish = [](const View& view) { return wait_for_writes(view.members.front()); },
          .has_joined = [](const View&, const Seen& server) { return server.leads(); }};
}

}  // namespace banyan::deploy
