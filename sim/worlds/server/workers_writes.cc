// Plays about the way of pipelined writes to a replica: groups of writes on the primary, appends
// that copy side by side, and the runs that a lagging replica applies on several threads.
#include <fmt/format.h>

#include "sim/worlds/replication/replication_checker.h"
#include "sim/worlds/server/workers_scene.h"

namespace banyan::sim {
namespace {

using Pipeline = std::vector<RespClient::Words>;

bool has_applied_a_run(Scene& s) {
  server::Server* const replica = find_server(s.stage.world(), s.replica);
  return replica->replication().upstream().figures().parallel_writes > 0;
}

void expect_the_same_data(Scene& s) {
  s.wait_in_step(s.node, s.replica);
  if (s.stage.is_over()) return;
  s.expect(digest_of(find_server(s.stage.world(), s.node)->keyspace()) ==
               digest_of(find_server(s.stage.world(), s.replica)->keyspace()),
           "a replica is in step with its primary and holds other data");
  s.expect(find_server(s.stage.world(), s.node)->replication().downstream().counters().full == 1,
           "a replica could not follow the stream, and got a new snapshot");
}

// Each APPEND leaves a trace of its place in the order, so any other order gives other data. Some
// values span blocks of the log.
Pipeline appends(Scene& s, const std::string& writer) {
  Pipeline pipeline;
  for (std::uint64_t i = 0, count = s.rng.between(2, 24); i < count; ++i) {
    const std::string key = "key" + std::to_string(s.rng.below(6));
    const std::size_t padding = s.rng.chance(0.01) ? 70'000 : 0;
    if (s.rng.chance(0.05)) pipeline.push_back({"SELECT", std::to_string(s.rng.below(2))});
    if (s.rng.chance(0.2)) pipeline.push_back({"STRLEN", key});
    pipeline.push_back({"APPEND", key, fmt::format("{}{}{:{}}", writer, i, "", padding)});
  }
  return pipeline;
}

void the_log_has_the_order_of_the_writes(Scene& s) {
  static_cast<void>(s.client().call({"CONFIG", "SET", "repl-backlog-size", "16kb"}));
  int left = 3;
  for (const char* const name : {"a", "b", "c"}) {
    s.stage.act([&s, &left, name] {
      RespClient& writer = s.client();
      for (int round = 0; round < 6; ++round) {
        static_cast<void>(writer.reply(writer.ask_all(appends(s, name))));
        s.moment();
      }
      --left;
    });
  }
  s.stage.wait_until("all writers to be done", [&] { return left == 0; });
  expect_the_same_data(s);
}

// Transactions raise several counters, which the clients of the replica must always find equal.
// There are enough of both to be spread over the shares of a run and over the workers.
void a_run_is_applied_whole(Scene& s) {
  RespClient& writer = s.client();
  RespClient::Words read_all = {"MGET"};
  Pipeline raise_all = {{"MULTI"}};
  for (int counter = 0; counter < 8; ++counter) {
    read_all.push_back("counter" + std::to_string(counter));
    raise_all.push_back({"INCR", read_all.back()});
  }
  raise_all.push_back({"EXEC"});
  const auto is_done = std::make_shared<bool>(false);
  for (int count = 0; count < 4; ++count)
    s.stage.act([&s, &onlooker = s.client_of(s.replica), read_all, is_done] {
      while (!*is_done && !s.stage.is_over()) {
        const std::vector<resp::Value> all = onlooker.call(read_all).items;
        s.expect(
            std::ranges::adjacent_find(all, std::not_equal_to(), &resp::Value::text) == all.end(),
            "a client of the replica sees a part of a transaction");
        s.stage.pause(draw_exponential(s.rng, 200us));
      }
    });
  for (int round = 0; round < 3 && !has_applied_a_run(s); ++round) {
    Pipeline pipeline;
    for (int i = 0; i < 600; ++i) {
      pipeline.push_back({"APPEND", "key" + std::to_string(s.rng.below(40)), std::to_string(i)});
      if (s.rng.chance(0.02)) pipeline.insert(pipeline.end(), raise_all.begin(), raise_all.end());
    }
    s.stage.world().pause(s.replica, 5s);
    static_cast<void>(writer.reply(writer.ask_all(pipeline)));
    s.stage.wait_until("the replica to catch up",
                       [&] { return s.has_caught_up(s.node, s.replica); });
  }
  // A replica that keeps values on disk applies all writes on one thread.
  const bool has_disk = find_server(s.stage.world(), s.replica)->settings().memory.disk_bytes != 0;
  s.expect(has_applied_a_run(s) != has_disk,
           "a replica must apply some writes in parallel without a disk, and none with one");
  *is_done = true;  // the onlookers could keep a slow replica busy for ever
  expect_the_same_data(s);
}

constexpr Play kWritePlays[] = {
    {"the log has the order of the writes", the_log_has_the_order_of_the_writes, true},
    {"a run is applied whole", a_run_is_applied_whole, true},
};

}  // namespace

std::span<const Play> plays_about_writes() { return kWritePlays; }

}  // namespace banyan::sim
