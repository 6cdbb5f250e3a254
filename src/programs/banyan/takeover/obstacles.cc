#include "programs/banyan/takeover/obstacles.h"

#include <fmt/format.h>

#include "base/number.h"

namespace banyan::takeover {

using doctor::field;
using doctor::Fields;
using doctor::number;
using doctor::RemoteServer;

namespace {

constexpr Bytes kGuide = "docs/migration.md (in /usr/share/doc/banyan) shows the steps.";
constexpr std::int64_t kVersionMin = 7;  // the first that can change its port while it runs

bool is_watched(RemoteServer& redis) {
  const auto count = redis.ask({"PUBSUB", "NUMSUB", "__sentinel__:hello"});
  return count && count->items.size() == 2 && count->items[1].integer > 0;
}

bool has_keys(const Fields& info) {
  for (const auto& [name, value] : info)
    if (name.starts_with("db") && value.starts_with("keys=")) return true;
  return false;
}

}  // namespace

Result<Fields> examine_redis(RemoteServer& redis, const doctor::Machine& machine) {
  TRY(Fields info, redis.info());
  const std::string& version = field(info, "redis_version");
  const std::string name = redis.name();
  if (info.contains("banyan_version")) return fail("Banyan serves " + name + " already.");
  if (field(info, "cluster_enabled") == "1")
    return fail(fmt::format("{} belongs to a cluster, whose nodes are replaced one by one. {}",
                            name, kGuide));
  if (is_watched(redis))
    return fail(fmt::format("Sentinels watch {} and would take the change for a failure. {}", name,
                            kGuide));
  if (field(info, "role") != "master")
    return fail(
        fmt::format("{} is a replica of {}:{}. If Banyan is there, it has taken over already. "
                    "If not, take over that one first, or replace this one by a replica: {}",
                    name, field(info, "master_host"), field(info, "master_port"), kGuide));
  if (parse_int(Bytes(version).substr(0, version.find('.'))).value_or(0) < kVersionMin)
    return fail(fmt::format("Redis {} cannot give up its port while it runs. {}", version, kGuide));
  if (const auto modules = redis.ask({"MODULE", "LIST"}); modules && !modules->items.empty())
    return fail(name + " uses modules, which Banyan does not load.");
  const auto needed = static_cast<std::uint64_t>(number(info, "used_memory"));
  if (machine.memory_free_bytes > 0 && needed > machine.memory_free_bytes)
    return fail(fmt::format("The data take {} MB a second time while both run, and {} MB are free.",
                            needed >> 20, machine.memory_free_bytes >> 20));
  return info;
}

Result<bool> is_ours_running(RemoteServer& server) {
  const Result<Fields> info = server.info();
  if (!info || !info->contains("banyan_version")) return false;
  if (field(*info, "role") == "master" && has_keys(*info))
    return fail(
        fmt::format("Banyan runs on {} already, with data of its own. Take them away first, "
                    "or name another place with --to and --data.",
                    server.name()));
  return true;
}

Result<> examine_pair(RemoteServer& ours, RemoteServer& redis) {
  TRY(const Fields leader, ours.info());
  if (!leader.contains("banyan_version") || field(leader, "role") != "master")
    return fail("Banyan does not lead on " + ours.name() + ": there is nothing to go back from.");
  const Result<Fields> follower = redis.info();
  if (!follower)
    return fail(fmt::format("{}\nStart Redis first: it copies the data, and can then lead again.",
                            follower.error().text()));
  if (field(*follower, "master_link_status") != "up")
    return fail(
        fmt::format("Redis on {} does not follow Banyan, so it lacks data. Make it follow "
                    "first: REPLICAOF 127.0.0.1 {}",
                    redis.name(), ours.access().address.port));
  return {};
}

}  // namespace banyan::takeover
