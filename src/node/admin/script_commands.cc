// EVAL, EVALSHA, EVALSHA_RO, EVAL_RO, FCALL, FCALL_RO, SCRIPT.
#include "commands/help.h"
#include "dispatch/handlers.h"
#include "dispatch/script_ending.h"
#include "dispatch/scripts.h"
#include "node/families.h"

namespace banyan::node {

using namespace commands;
using dispatch::dispatcher_of;

namespace {

Result<> run_script(Call& call) { return dispatcher_of(call).scripts().run(call); }

Result<> scripts_exist(Call& call) {
  const scripts::ScriptCache& scripts = dispatcher_of(call).shared().script_cache;
  call.reply.array(call.size() - 2);
  for (const Bytes digest : call.words.subspan(2))
    call.reply.integer(scripts.find(digest) == nullptr ? 0 : 1);
  return {};
}

Result<> flush_scripts(Call& call) {
  if (call.size() > 3 || (call.size() == 3 && !call.is(2, "async") && !call.is(2, "sync")))
    return fail("SCRIPT FLUSH only support SYNC|ASYNC option");
  dispatcher_of(call).shared().script_cache.clear();
  for (dispatch::Dispatcher* const each : dispatcher_of(call).shared().dispatchers)
    each->host().post_inside([each] { each->scripts().free_flushed(); });
  call.reply.ok();
  return {};
}

Result<> end_running_script(Call& call) {
  TRY_DO(dispatch::end_script(dispatcher_of(call).shared(), false));
  call.reply.ok();
  return {};
}

Result<> load_script(Call& call) {
  TRY(const std::string digest, dispatcher_of(call).scripts().load(call.arg(2)));
  call.reply.bulk(digest);
  return {};
}

Result<> show_script(Call& call) {
  const auto script = dispatcher_of(call).shared().script_cache.find(call.arg(2));
  if (script == nullptr) return fail(Errc::custom, "NOSCRIPT No matching script.");
  call.reply.bulk(script->text);
  return {};
}

// Redis's debugger runs a script line by line for one client, in a process of its own.
Result<> debug_scripts(Call& call) {
  if (!call.is(2, "no") && !call.is(2, "yes") && !call.is(2, "sync"))
    return fail("Use SCRIPT DEBUG YES/SYNC/NO");
  if (!call.is(2, "no")) return fail("This server has no debugger for scripts");
  call.reply.ok();
  return {};
}

Result<> script_help(Call& call) {
  static constexpr std::string_view kLines[] = {
      "DEBUG NO",
      "    Accepted without effect, because this server has no debugger.",
      "EXISTS <sha1> [<sha1> ...]",
      "    Check which of these digests belong to cached scripts.",
      "FLUSH [ASYNC|SYNC]",
      "    Remove all scripts from the cache.",
      "KILL",
      "    Stop a long-running script, if it has not written anything.",
      "LOAD <script>",
      "    Cache a script for EVALSHA, and return its digest.",
      "SHOW <sha1>",
      "    Return the source of a script.",
  };
  reply_help(call, kLines);
  return {};
}

constexpr KeySpec keys_counted_at_2(KeyFlag flags) {
  return {.flags = flags,
          .begin = KeySpec::Begin::index,
          .index = 2,
          .find = KeySpec::Find::count,
          .first_at = 1};
}
constexpr KeySpecs kWritten = {keys_counted_at_2(KeyFlag::rw | KeyFlag::access | KeyFlag::update)};
constexpr KeySpecs kRead = {keys_counted_at_2(KeyFlag::ro | KeyFlag::access)};
constexpr Flag kRuns = Flag::no_script | Flag::skip_monitor | Flag::stale |
                       Flag::no_mandatory_keys | Flag::movable_keys;
constexpr std::string_view kCost = "Depends on the script.";

constexpr CommandSpec kSubcommands[] = {
    {.name = "script|debug",
     .summary = "Sets the debugging mode of scripts. Only NO is supported.",
     .complexity = "O(1)",
     .since = "3.2.0",
     .group = Group::scripting,
     .arity = exactly(3),
     .flags = Flag::no_script,
     .syntax = "<YES | SYNC | NO>",
     .run = debug_scripts},
    {.name = "script|exists",
     .summary = "Checks which digests belong to cached scripts.",
     .complexity = "O(N) in the digests.",
     .since = "2.6.0",
     .group = Group::scripting,
     .arity = at_least(3),
     .flags = Flag::no_script,
     .syntax = "sha1 [sha1 ...]",
     .tips = "request_policy:all_shards,response_policy:agg_logical_and",
     .run = scripts_exist},
    {.name = "script|flush",
     .summary = "Removes all scripts from the cache.",
     .complexity = "O(N) in the scripts.",
     .since = "2.6.0",
     .group = Group::scripting,
     .arity = at_least(2),
     .flags = Flag::no_script | Flag::exclusive | Flag::in_stream,
     .syntax = "[ASYNC | SYNC]",
     .tips = "request_policy:all_nodes,response_policy:all_succeeded",
     .run = flush_scripts},
    {.name = "script|help",
     .summary = "Lists the subcommands.",
     .complexity = "O(1)",
     .since = "5.0.0",
     .group = Group::scripting,
     .arity = exactly(2),
     .flags = Flag::loading | Flag::stale,
     .run = script_help},
    {.name = "script|kill",
     .summary = "Stops a long-running script, if it has not written anything.",
     .complexity = "O(1)",
     .since = "2.6.0",
     .group = Group::scripting,
     .arity = exactly(2),
     .flags = Flag::no_script | Flag::allow_busy,
     .tips = "request_policy:all_shards,response_policy:one_succeeded",
     .run = end_running_script},
    {.name = "script|load",
     .summary = "Caches a script for EVALSHA.",
     .complexity = "O(N) in the bytes of the script.",
     .since = "2.6.0",
     .group = Group::scripting,
     .arity = exactly(3),
     .flags = Flag::no_script | Flag::stale | Flag::in_stream,
     .syntax = "script",
     .tips = "request_policy:all_nodes,response_policy:all_succeeded",
     .run = load_script},
    {.name = "script|show",
     .summary = "Returns the source of a script.",
     .complexity = "O(1)",
     .since = "8.0.0",
     .group = Group::scripting,
     .arity = exactly(3),
     .flags = Flag::no_script | Flag::stale,
     .syntax = "sha1",
     .run = show_script},
};
static_assert(valid(kSubcommands));

constexpr CommandSpec kTable[] = {
    {.name = "eval",
     .summary = "Runs a Lua script.",
     .complexity = kCost,
     .since = "2.6.0",
     .group = Group::scripting,
     .arity = at_least(3),
     .flags = kRuns | Flag::may_replicate,
     .keys = kWritten,
     .syntax = "script numkeys [key [key ...]] [arg [arg ...]]",
     .run = run_script},
    {.name = "eval_ro",
     .summary = "Runs a Lua script that only reads.",
     .complexity = kCost,
     .since = "7.0.0",
     .group = Group::scripting,
     .arity = at_least(3),
     .flags = kRuns | Flag::readonly,
     .keys = kRead,
     .syntax = "script numkeys [key [key ...]] [arg [arg ...]]",
     .run = run_script},
    {.name = "evalsha",
     .summary = "Runs a cached Lua script, given its digest.",
     .complexity = kCost,
     .since = "2.6.0",
     .group = Group::scripting,
     .arity = at_least(3),
     .flags = kRuns | Flag::may_replicate,
     .keys = kWritten,
     .syntax = "sha1 numkeys [key [key ...]] [arg [arg ...]]",
     .run = run_script},
    {.name = "evalsha_ro",
     .summary = "Runs a cached Lua script that only reads, given its digest.",
     .complexity = kCost,
     .since = "7.0.0",
     .group = Group::scripting,
     .arity = at_least(3),
     .flags = kRuns | Flag::readonly,
     .keys = kRead,
     .syntax = "sha1 numkeys [key [key ...]] [arg [arg ...]]",
     .run = run_script},
    {.name = "fcall",
     .summary = "Calls a function of a library.",
     .complexity = "Depends on the function.",
     .since = "7.0.0",
     .group = Group::scripting,
     .arity = at_least(3),
     .flags = kRuns | Flag::may_replicate,
     .keys = kWritten,
     .syntax = "function numkeys [key [key ...]] [arg [arg ...]]",
     .run = run_script},
    {.name = "fcall_ro",
     .summary = "Calls a function that only reads.",
     .complexity = "Depends on the function.",
     .since = "7.0.0",
     .group = Group::scripting,
     .arity = at_least(3),
     .flags = kRuns | Flag::readonly,
     .keys = kRead,
     .syntax = "function numkeys [key [key ...]] [arg [arg ...]]",
     .run = run_script},
    {.name = "script",
     .summary = "Contains the commands that manage the script cache.",
     .complexity = "Depends on the subcommand.",
     .since = "2.6.0",
     .group = Group::scripting,
     .arity = at_least(2),
     .subcommands = kSubcommands},
};
static_assert(valid(kTable));

}  // namespace

Family script_commands() { return kTable; }

}  // namespace banyan::node
