// DEBUG: commands for tests and for fault analysis. Available only if enable-debug-command allows
// it.
//
// As in Redis, DEBUG has no subcommands in the command table. The table below lists them, with the
// number of their arguments and whether they run alone on the node.
#include <csignal>

#include "base/glob.h"
#include "commands/help.h"
#include "dispatch/scripts.h"
#include "node/admin/debug_handlers.h"
#include "node/clients/access.h"
#include "node/clients/deferred.h"
#include "node/cluster/cluster_driver.h"
#include "node/families.h"
#include "node/search/search_driver.h"
#include "node/storage/active_expiry.h"
#include "node/storage/aof.h"
#include "node/stored_settings.h"

namespace banyan::node {

using namespace commands;

namespace {

// Parses numbers like atoi(): anything invalid is 0.
bool is_on(Call& call, std::size_t word) { return parse_int(call.arg(word)).value_or(0) != 0; }

Result<> config_rewrite_all(Call& call) {
  Node& node = node_of(call);
  TRY(const DeferredReply client, defer_reply(call));
  node.env().main_loop().post([&node, client] {
    const Worker::Inside inside(node.main_worker());  // for the settings
    store_settings(node, {.is_by_person = true, .write_defaults = true},
                   [client](const Result<>& written) {
                     if (written)
                       return answer(client, [](resp::ReplyWriter& reply) { reply.ok(); });
                     answer_error(client, fmt::format("ERR CONFIG-REWRITE-FORCE-ALL failed: {}",
                                                      written.error().text()));
                   });
  });
  return {};
}

// An error that the statistics do not count, because nothing failed.
Result<> reply_error(Call& call) {
  call.reply.error(call.arg(2));
  return {};
}

Result<> log_message(Call& call) {
  node_of(call).logger().warning("DEBUG LOG: {}", call.arg(2));
  call.reply.ok();
  return {};
}

Result<> pause_ticks(Call& call) {
  node_of(call).pause_ticks(is_on(call, 2));
  call.reply.ok();
  return {};
}

Result<> allow_scripts_all(Call& call) {
  for (dispatch::Dispatcher* const dispatcher : node_of(call).shared().dispatchers)
    dispatcher->scripts().allow_all_commands(is_on(call, 2));
  call.reply.ok();
  return {};
}

Result<> replicate(Call& call) {
  call.effects().instead(call.words.subspan(2));
  call.reply.ok();
  return {};
}

Result<> set_aof_delay(Call& call) {
  node_of(call).aof().set_write_delay(Duration(parse_int(call.arg(2)).value_or(0)));
  call.reply.ok();
  return {};
}

// Reply buffers here grow and shrink by themselves: there is nothing to tune.
Result<> reply_buffer(Call& call) {
  if (!call.is(2, "peak-reset-time") && !call.is(2, "resizing"))
    return fail(fmt::format(
        "unknown subcommand or wrong number of arguments for '{}'. Try DEBUG HELP.", call.arg(1)));
  call.reply.ok();
  return {};
}

Result<> set_active_expire(Call& call) {
  node_of(call).active_expiry().enabled = is_on(call, 2);
  call.reply.ok();
  return {};
}

Result<> set_active_indexing(Call& call) {
  node_of(call).search().allow_scans(is_on(call, 2));
  call.reply.ok();
  return {};
}

// Applies to all workers, each of which has its own context.
Result<> skip_checksums(Call& call) {
  for (const auto& worker : node_of(call).workers())
    worker->dispatcher().context().verifies_dumps = !is_on(call, 2);
  call.reply.ok();
  return {};
}

Result<> sleep(Call& call) {
  constexpr double kSecondsMax = 1e6;
  const double seconds = std::clamp(parse_double(call.arg(2)).value_or(0), 0.0, kSecondsMax);
  worker_of(call).hang(Duration(static_cast<std::int64_t>(seconds * 1e6)));
  call.reply.ok();
  return {};
}

Result<> match(Call& call) {
  call.reply.integer(glob_match(call.arg(2), call.arg(3)) ? 1 : 0);
  return {};
}

Result<> fail_assertion(Call& call) {
  CHECK(call.words.empty() && "DEBUG ASSERT was called");
  return {};
}

Result<> panic(Call& call) {
  CHECK(call.words.empty() && "DEBUG PANIC was called");
  return {};
}

Result<> segfault(Call&) {
  std::raise(SIGSEGV);
  return {};
}

Result<> debug_help(Call& call) {
  static constexpr std::string_view kLines[] = {
      "AOF-FLUSH-SLEEP <microseconds>",
      "    Delay each write to the append-only file that a reply waits for.",
      "ASSERT",
      "    End the process with a failed assertion.",
      "CHANGE-REPL-ID",
      "    Change the replication id, so that replicas need a full synchronisation.",
      "CLUSTERLINK KILL <to|from|all> <node-id>",
      "    Close the cluster bus connections to a node, from it, or both.",
      "CONFIG-REWRITE-FORCE-ALL",
      "    Write all settings to the configuration file, including defaults.",
      "DIGEST",
      "    Return a digest of all data.",
      "DIGEST-VALUE <key> [<key> ...]",
      "    Return a digest of each value.",
      "DROP-CLUSTER-PACKET-FILTER <type>",
      "    Drop cluster bus messages of the given type; -1 turns the filter off.",
      "ERROR <string>",
      "    Reply with the error <string>.",
      "HTSTATS <dbid> [full]",
      "    Show statistics of a database's hash tables.",
      "HTSTATS-KEY <key> [full]",
      "    Show statistics of the hash table of a set or a hash.",
      "LISTPACK <key>",
      "    Write the layout of a listpack to the log.",
      "LOADAOF",
      "    Flush the append-only file, and reload the data from it.",
      "LOG <message>",
      "    Write <message> to the log.",
      "OBJECT <key>",
      "    Show how the value of <key> is stored.",
      "PANIC",
      "    End the process with a panic.",
      "PAUSE-CRON <0|1>",
      "    Pause or resume the server's periodic tasks.",
      "POPULATE <count> [<prefix>] [<size>]",
      "    Create <count> keys <prefix>:<number> (default prefix: key), with values of",
      "    <size> bytes. The keys are not replicated.",
      "PROTOCOL <type>",
      "    Reply with a value of the given type: string, integer, double, bignum, null,",
      "    array, set, map, attrib, push, verbatim, true, false.",
      "QUICKLIST-PACKED-THRESHOLD <size>[b|k|kb|m|mb]",
      "    Store list elements of at least this size in separate nodes; 0 is the default.",
      "RELOAD [NOSAVE]",
      "    Save a snapshot, unless NOSAVE is given, and reload the data from disk.",
      "REPLICATE <word> [<word> ...]",
      "    Send a command to the replicas without running it on this server.",
      "REPLYBUFFER PEAK-RESET-TIME <NEVER|RESET|time> | RESIZING <0|1>",
      "    Accepted, without effect.",
      "SEGFAULT",
      "    End the process with a segmentation fault.",
      "SET-ACTIVE-EXPIRE <0|1>",
      "    Disable or enable the active deletion of expired keys.",
      "SET-ACTIVE-INDEXING <0|1>",
      "    Disable or enable the building of search indexes in the background.",
      "SET-DISABLE-DENY-SCRIPTS <0|1>",
      "    Accepted, without effect.",
      "SET-SKIP-CHECKSUM-VALIDATION <0|1>",
      "    Let RESTORE accept payloads with a wrong checksum.",
      "SLEEP <seconds>",
      "    Block one worker thread for that time. Decimals are allowed.",
      "STRINGMATCH-LEN <pattern> <string>",
      "    Check whether the string matches the pattern.",
  };
  reply_help(call, kLines);
  return {};
}

// The driver of Cluster works on the main loop.
template <class Act>
Result<> tell_driver(Call& call, Act act) {
  Node& node = node_of(call);
  if (node.cluster_driver() == nullptr)
    return fail("Debug option only available for cluster mode enabled setup!");
  node.env().main_loop().post([&driver = *node.cluster_driver(), act] { act(driver); });
  call.reply.ok();
  return {};
}

Result<> cut_bus_links(Call& call) {
  const bool both = call.is(3, "all"), ours = both || call.is(3, "to");
  const bool theirs = both || call.is(3, "from");
  const auto peer = cluster::NodeId::parse(call.arg(4));
  if (!call.is(2, "kill") || !(ours || theirs)) return fail(Errc::syntax);
  if (!peer) return fail(fmt::format("Unknown node {}", call.arg(4).substr(0, 128)));
  return tell_driver(call, [peer = *peer, ours, theirs](ClusterDriver& driver) {
    driver.cut(peer, ours, theirs);
  });
}

Result<> ignore_bus_messages(Call& call) {
  TRY(const std::int64_t type, call.int_arg(2));
  std::optional<cluster::MessageType> ignored;
  if (type >= 0 && type < static_cast<std::int64_t>(BusLinks::kMessageTypes))
    ignored = static_cast<cluster::MessageType>(type);
  return tell_driver(call, [ignored](ClusterDriver& driver) { driver.links().ignore(ignored); });
}

struct Debug {
  std::string_view name;
  std::size_t words_min, words_max;  // with DEBUG and the name
  bool alone;
  Result<> (*run)(Call&);
};

constexpr std::size_t kAny = std::numeric_limits<std::size_t>::max();

constexpr Debug kDebugs[] = {
    {"aof-flush-sleep", 3, 3, false, set_aof_delay},
    {"assert", 2, kAny, false, fail_assertion},
    {"change-repl-id", 2, 2, false, debug_change_id},
    {"clusterlink", 5, 5, false, cut_bus_links},
    {"config-rewrite-force-all", 2, 2, true, config_rewrite_all},
    {"digest", 2, 2, true, debug_digest},
    {"digest-value", 2, kAny, true, debug_digest_value},
    {"drop-cluster-packet-filter", 3, 3, false, ignore_bus_messages},
    {"error", 3, 3, false, reply_error},
    {"help", 2, 2, false, debug_help},
    {"htstats", 3, kAny, true, debug_table_statistics},
    {"htstats-key", 3, 4, true, debug_key_table},
    {"listpack", 3, 3, true, debug_listpack},
    {"loadaof", 2, 2, false, debug_load_aof},
    {"log", 3, 3, false, log_message},
    {"object", 3, 3, true, debug_object},
    {"panic", 2, kAny, false, panic},
    {"pause-cron", 3, 3, false, pause_ticks},
    {"populate", 3, 5, true, debug_populate},
    {"protocol", 3, 3, false, debug_protocol},
    {"quicklist-packed-threshold", 3, 3, true, debug_list_threshold},
    {"reload", 2, 3, false, debug_reload},
    {"replicate", 3, kAny, false, replicate},
    {"replybuffer", 4, 4, false, reply_buffer},
    {"segfault", 2, kAny, false, segfault},
    {"set-active-expire", 3, 3, true, set_active_expire},
    {"set-active-indexing", 3, 3, true, set_active_indexing},
    {"set-disable-deny-scripts", 3, 3, true, allow_scripts_all},
    {"set-skip-checksum-validation", 3, 3, true, skip_checksums},
    {"sleep", 3, 3, false, sleep},
    {"stringmatch-len", 4, 4, false, match},
};

Result<> debug(Call& call) {
  if (!is_allowed(node_of(call).settings().security.debug_command, call.session))
    return not_allowed("DEBUG", "enable-debug-command");
  for (const Debug& debug : kDebugs) {
    if (!call.is(1, debug.name)) continue;
    if (call.size() < debug.words_min || call.size() > debug.words_max) break;
    if (!debug.alone) return debug.run(call);
    Result<> result;
    worker_of(call).alone([&] { result = debug.run(call); });
    return result;
  }
  return fail(
      fmt::format("unknown subcommand or wrong number of arguments for '{}'. Try DEBUG HELP.",
                  call.arg(1).substr(0, 128)));
}

constexpr CommandSpec kTable[] = {
    {.name = "debug",
     .summary = "Inspects the server and injects faults, for tests.",
     .complexity = "Depends on the subcommand.",
     .since = "1.0.0",
     .group = Group::server,
     .arity = at_least(2),
     .flags = Flag::admin | Flag::no_script | Flag::loading | Flag::stale |
              Flag::protected_command | Flag::ends_batch,
     .run = debug},
};
static_assert(valid(kTable));

}  // namespace

Family debug_commands() { return kTable; }

}  // namespace banyan::node
