#include "sim/worlds/server/workers_world.h"

#include <fmt/format.h>

#include "sim/worlds/server/workers_scene.h"

namespace banyan::sim {
namespace {

constexpr Duration kPlayLimit = 20s;  // far more than any play takes, but for one that hangs

Faults draw_turns(Rng& rng) {
  Faults faults;
  faults.latency_min = 5us;
  faults.latency_mean = Duration(1 << rng.below(8));
  faults.split_segment = 0;
  faults.yield_point = 0.5 / (1 << rng.below(7));
  faults.yield_point_mean = Duration(1 << rng.below(7));
  return faults;
}

const Play& draw_play(Rng& rng) {
  std::vector<const Play*> all;
  for (const auto plays :
       {plays_about_data(), plays_about_messages(), plays_about_roles(), plays_about_writes()})
    for (const Play& play : plays) all.push_back(&play);
  return *all[rng.below(all.size())];
}

NodeId add_server(World& world, const std::string& name, const std::string& text) {
  return world.add_node(name, [text](Env& env) {
    static_cast<SimEnv&>(env).set_cpu_count(4);
    return ServerNode::start(env, {}, "databases 2\nsave ''\nrepl-diskless-sync-delay 0\n" + text);
  });
}

// Commands that no play minds, on all partitions.
void keep_busy(Scene& scene) {
  RespClient& client = scene.client();
  for (int i = 0; i < 20; ++i) {
    const std::string key = "busy" + std::to_string(scene.rng.below(8)), other = key + "'";
    const RespClient::Words choices[] = {
        {"SET", key, other}, {"MSET", key, "1", other, "2"},
        {"GET", key},        {"MGET", key, other, "busy1", "busy2"},
        {"DEL", key, other}, {"PUBLISH", "busy", key}};
    static_cast<void>(client.call(choices[scene.rng.below(std::size(choices))]));
    scene.moment();
  }
}

}  // namespace

Result<WorkersReport> run_workers_world(std::uint64_t seed, bool trace) {
  if (!kYields) return fail("this build has NDEBUG: its workers cannot take turns");
  Rng rng(seed);
  const Play& play = draw_play(rng);
  World world(rng.next(), {.faults = draw_turns(rng), .trace = trace});
  const NodeId node = add_server(world, "node", fmt::format("threads {}\n", rng.between(2, 4)));
  const NodeId replica =
      play.has_replica ? add_server(world, "replica",
                                    fmt::format("threads {}\nreplicaof {} {}\n", rng.between(2, 3),
                                                ip_of(node), ServerNode::kPort))
                       : world.add_bystander("no replica");
  world.run_for(1ms);

  Stage stage(world);
  Scene scene(stage, rng, node, replica);
  stage.act([&] {
    if (play.has_replica) scene.wait_in_step(node, replica);
    for (std::uint64_t i = 0, count = rng.below(3); i < count; ++i)
      stage.act([&] { keep_busy(scene); });
    play.act(scene);
  });
  stage.play(kPlayLimit);
  if (!stage.failure().empty())
    return fail(fmt::format("{}: {}\n{}", play.name, stage.failure(), world.logs()));
  return WorkersReport{.event_hash = world.event_hash(), .play = play.name};
}

}  // namespace banyan::sim
