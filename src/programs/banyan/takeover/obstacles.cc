#include "programs/banyan/takeover/obstacles.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <thread>

#include "base/number.h"
#include "client/facts/command_facts.h"
#include "programs/banyan/takeover/configuration.h"
#include "resp/info_text.h"
#include "resp/modules.h"
#include "users/catalog/catalog.h"
#include "users/rights.h"

namespace banyan::takeover {

using doctor::field;
using doctor::Fields;
using doctor::number;
using doctor::RemoteServer;

namespace {

constexpr Bytes kGuide = "docs/migration.md (in /usr/share/doc/banyan) shows the steps.";
constexpr Bytes kCopyAgain =
    "Banyan continues to serve. Remove the data that this version of Redis cannot hold (fields "
    "that expire need Redis 7.4), and try again.";
constexpr Bytes kDeclarableModules[] = {"bf", "timeseries", "json"};
constexpr std::int64_t kVersionMin = 7;  // the first version that can change its port while it runs

bool is_watched(RemoteServer& redis) {
  const auto count = redis.ask({"PUBSUB", "NUMSUB", "__sentinel__:hello"});
  return count && count->items.size() == 2 && count->items[1].integer > 0;
}

// Redis 8 and Valkey 9 list parts of themselves as modules.
std::vector<std::string> loaded_modules(RemoteServer& redis) {
  std::vector<std::string> names;
  const resp::Value modules = redis.ask({"MODULE", "LIST"}).value_or(resp::Value());
  for (const resp::Value& module : modules.items) {
    std::string name = module.items.size() > 1 ? module.items[1].text : "?";
    if (name != "vectorset" && name != "lua") names.push_back(std::move(name));
  }
  return names;
}

bool is_json_module(Bytes name) { return name == "ReJSON" || name == "json"; }

// Redis passes over the definitions in our stream, so the way back would lose newer indexes.
Result<> check_indexes(RemoteServer& ours, RemoteServer& redis) {
  const resp::Value wanted = ours.ask({"FT._LIST"}).value_or(resp::Value());
  const resp::Value present = redis.ask({"FT._LIST"}).value_or(resp::Value());
  for (const resp::Value& index : wanted.items)
    if (std::ranges::count(present.items, index.text, &resp::Value::text) == 0)
      return fail(fmt::format(
          "Redis on {} lacks the search index {}. Drop the index here, and create it there after "
          "the switch.",
          redis.name(), index.text));
  return {};
}

// Returns one number from a line such as "keys=1,expires=0".
std::int64_t figure_in(const std::string& line, const std::string& name) {
  return parse_int(resp::info_item(line, name)).value_or(0);
}

bool has_keys(const Fields& info) {
  for (const auto& [name, value] : info)
    if (name.starts_with("db") && value.starts_with("keys=")) return true;
  return false;
}

// A Redis replica skips a write that it cannot run, and counts it.
Result<> check_skipped_writes(RemoteServer& redis, const Fields& before, const Fields& info) {
  const std::int64_t skipped =
      number(info, "unexpected_error_replies") - number(before, "unexpected_error_replies");
  if (skipped < 0 || field(info, "run_id") != field(before, "run_id"))
    return fail(
        fmt::format("Redis on {} was restarted or its statistics were reset, so it may lack data. "
                    "Banyan continues to serve. Try again.",
                    redis.name()));
  if (skipped == 0) return {};
  return fail(
      fmt::format("Redis on {} could not run {} of Banyan's writes, so it lacks data; its log "
                  "names the commands. {}",
                  redis.name(), skipped, kCopyAgain));
}

// Redis deletes its data before it finds that it cannot read a snapshot, so this is checked first.
Result<> check_expiring_fields(RemoteServer& redis, const Fields& leader, const Fields& follower) {
  if (follower.contains("expired_subkeys") || follower.contains("expired_fields")) return {};
  for (const auto& [name, line] : leader)
    if (name.starts_with("db") && figure_in(line, "subexpiry") > 0)
      return fail(fmt::format("Redis on {} cannot hold the fields that expire in {}. {}",
                              redis.name(), name, kCopyAgain));
  return {};
}

// Redis may have been restarted without a module. It would then exit at the first key of its types.
Result<> check_modules(RemoteServer& ours, RemoteServer& redis) {
  TRY(const Fields settings, ours.config("replicas-have-modules"));
  const std::vector<std::string> loaded = declarable_modules(redis);
  for (const Bytes module : kDeclarableModules)
    if (field(settings, "replicas-have-modules").contains(module) &&
        !std::ranges::contains(loaded, module))
      return fail(
          fmt::format("Redis on {} lacks the module {}, although 'replicas-have-modules' names it. "
                      "Load the module, or remove it from that setting, and try again.",
                      redis.name(), module));
  return {};
}

std::int64_t counted_memory(const Fields& info) {
  return number(info, "used_memory") - number(info, "mem_not_counted_for_evict");
}

bool is_over_limit(const Fields& info) {
  return number(info, "maxmemory") > 0 && counted_memory(info) > number(info, "maxmemory");
}

bool may_evict(const Fields& info) { return field(info, "maxmemory_policy") != "noeviction"; }

// The data that a full synchronisation has replaced may still be being freed.
Result<Fields> settled_info(RemoteServer& server) {
  while (true) {
    TRY(Fields info, server.info("default"));
    if (!is_over_limit(info) || number(info, "lazyfree_pending_objects") == 0) return info;
    std::this_thread::sleep_for(10ms);
  }
}

}  // namespace

Result<> examine_memory(RemoteServer& replica, bool allows_eviction) {
  TRY(const Fields info, settled_info(replica));
  if (!is_over_limit(info) || (allows_eviction && may_evict(info))) return {};
  const std::int64_t counted = counted_memory(info);
  return fail(fmt::format(
      "The data take {} bytes in {}, and maxmemory is {}, so it would {}. Raise the limit on the "
      "server that has the port now, for example with CONFIG SET maxmemory {}mb, and try again.{}",
      counted, doctor::product_of(info), number(info, "maxmemory"),
      may_evict(info) ? "evict keys" : "refuse writes", ((counted + counted / 10) >> 20) + 1,
      may_evict(info) ? " If this is a cache that may lose keys, add --allow-eviction instead."
                      : ""));
}

bool loses_keys(const Fields& info, const Fields& before) {
  return number(info, "evicted_keys") > number(before, "evicted_keys") ||
         (is_over_limit(info) && may_evict(info));
}

Result<Fields> examine_redis(RemoteServer& redis, const doctor::Machine& machine) {
  TRY(Fields info, redis.info());
  const std::string& version = field(info, "redis_version");
  const std::string name = redis.name();
  if (info.contains("banyan_version")) return fail("Banyan already serves " + name + ".");
  if (field(info, "cluster_enabled") == "1")
    return fail(fmt::format("{} belongs to a cluster, whose nodes are replaced one by one. {}",
                            name, kGuide));
  if (is_watched(redis))
    return fail(fmt::format("Sentinels watch {} and would take the change for a failure. {}", name,
                            kGuide));
  if (field(info, "role") != "master")
    return fail(fmt::format(
        "{} is a replica of {}:{}. If that primary is Banyan, the takeover is already done. "
        "Otherwise take over the primary first, or replace this server with a Banyan replica. {}",
        name, field(info, "master_host"), field(info, "master_port"), kGuide));
  if (parse_int(Bytes(version).substr(0, version.find('.'))).value_or(0) < kVersionMin)
    return fail(fmt::format("Redis {} cannot give up its port while it runs. {}", version, kGuide));
  const auto needed = static_cast<std::uint64_t>(number(info, "used_memory"));
  if (machine.memory_free_bytes > 0 && needed > machine.memory_free_bytes)
    return fail(fmt::format(
        "The second copy of the data needs {} MB while both servers run, but only {} MB are free.",
        needed >> 20, machine.memory_free_bytes >> 20));
  return info;
}

Result<> examine_users(std::span<const std::string> lines) {
  const commands::Registry registry(users::catalog());
  users::RightsByName roles;  // ACL LIST has them before the users
  const users::Grammar grammar{.registry = registry, .roles = &roles};
  for (const std::string& line : lines) {
    const std::vector<std::string> words = words_of_user(line);
    const bool is_role = line.starts_with("role ");
    const auto rules = std::span(words).subspan(1);
    users::Rights rights(grammar);
    const Result<> read =
        is_role ? rights.change_role(rules, grammar) : rights.change(rules, grammar);
    if (!read)
      return fail(fmt::format(
          "Banyan would refuse the rules of the {} {}: {}. Change them with ACL {} first.",
          is_role ? "role" : "user", words.front(), read.error().text(),
          is_role ? "SETROLE" : "SETUSER"));
    if (is_role) roles.emplace(words.front(), std::move(rights));
  }
  return {};
}

std::vector<std::string> declarable_modules(RemoteServer& redis) {
  std::vector<std::string> names = loaded_modules(redis);
  std::ranges::replace_if(names, is_json_module, "json");
  std::erase_if(names, [](Bytes name) { return !std::ranges::contains(kDeclarableModules, name); });
  return names;
}

std::string note_on_modules(RemoteServer& redis) {
  constexpr Bytes kPrefix = "cmdstat_";
  std::vector<std::string> modules = loaded_modules(redis);
  std::erase_if(modules,
                [](Bytes name) { return is_json_module(name) || resp::find_module(name); });
  if (modules.empty()) return "";
  std::vector<std::string> used;
  const Fields statistics = redis.info("commandstats").value_or(Fields{});
  for (const auto& [name, line] : statistics) {
    const std::string command = lower(Bytes(name).substr(std::min(kPrefix.size(), name.size())));
    const Bytes words[] = {command};
    if (command.contains('.') && client::find_command(words) == nullptr)
      used.push_back(upper(command));
  }
  return fmt::format(
      "Banyan does not load the modules {}. The copy fails if a key has a type that Banyan lacks{}",
      fmt::join(modules, ", "),
      used.empty() ? ""
                   : fmt::format(". Clients have used these commands, which Banyan lacks: {}",
                                 fmt::join(used, ", ")));
}

Result<bool> is_ours_running(RemoteServer& server) {
  const Result<Fields> info = server.info();
  if (!info || !info->contains("banyan_version")) return false;
  if (field(*info, "role") == "master" && has_keys(*info))
    return fail(
        fmt::format("Banyan already runs on {} and has data of its own. Remove those data first, "
                    "or choose other locations with --to and --data.",
                    server.name()));
  return true;
}

Result<> examine_vector_sets(RemoteServer& redis, RemoteServer& ours, const Fields& before) {
  const auto additions = [](const Fields& commands) {
    const std::string& line =
        field(commands, commands.contains("cmdstat_VADD") ? "cmdstat_VADD" : "cmdstat_vadd");
    return parse_int(resp::info_item(line, "calls")).value_or(0);
  };
  TRY(const Fields run, redis.info("commandstats"));
  TRY(const Fields received, ours.info("commandstats"));
  if (additions(run) - additions(before) == additions(received)) return {};
  return fail(
      "Clients have sent VADD during the copy, and Redis does not replicate one that changes an "
      "existing element. Suspend the applications that send VADD, and try again.");
}

Result<> examine_pair(RemoteServer& ours, RemoteServer& redis) {
  TRY(const Fields leader, ours.info());
  if (!leader.contains("banyan_version") || field(leader, "role") != "master")
    return fail("Banyan is not the primary on " + ours.name() +
                ", so there is no takeover to undo.");
  const Result<Fields> follower = redis.info();
  if (!follower)
    return fail(fmt::format(
        "{}\n"
        "Start Redis first. It will copy the data, and can then become the primary again.",
        follower.error().text()));
  if (field(*follower, "master_link_status") != "up")
    return fail(
        fmt::format("Redis on {} does not follow Banyan, so it lacks data. Make it follow "
                    "first (REPLICAOF 127.0.0.1 {}). If it is refused, Banyan's log says which "
                    "data it cannot hold.",
                    redis.name(), ours.access().address.port));
  TRY_DO(check_modules(ours, redis));
  TRY_DO(check_indexes(ours, redis));
  return check_expiring_fields(redis, leader, *follower);
}

Result<> examine_copy(RemoteServer& ours, RemoteServer& redis, const Fields& before) {
  TRY(const Fields leader, ours.info());
  TRY(const Fields follower, redis.info());
  TRY_DO(check_skipped_writes(redis, before, follower));
  for (const auto& [name, line] : leader) {
    if (!name.starts_with("db") || !line.starts_with("keys=")) continue;
    const std::string& theirs = field(follower, name);
    const std::int64_t keys = figure_in(line, "keys"), hashes = figure_in(line, "subexpiry");
    const std::int64_t their_hashes =
        figure_in(theirs, "subexpiry") + figure_in(theirs, "keys_with_volatile_items");
    if (figure_in(theirs, "keys") != keys || (hashes > 0 && their_hashes == 0))
      return fail(fmt::format(
          "Redis on {} does not have the same data in {}: it has {}, and Banyan has {}. {}",
          redis.name(), name, theirs.empty() ? "no keys" : theirs, line, kCopyAgain));
  }
  return {};
}

}  // namespace banyan::takeover
