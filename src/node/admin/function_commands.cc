// FUNCTION: libraries of functions, which FCALL calls.
#include <fmt/core.h>

#include "base/glob.h"
#include "commands/help.h"
#include "data/persist/dump.h"
#include "dispatch/handlers.h"
#include "dispatch/script_ending.h"
#include "dispatch/scripts.h"
#include "node/families.h"
#include "scripts/function_dump.h"

namespace banyan::node {

using namespace commands;
using dispatch::dispatcher_of;

namespace {

scripts::FunctionLibraries& libraries_of(Call& call) {
  return dispatcher_of(call).shared().functions;
}

Result<scripts::Library> read_library(Call& call, Bytes text) {
  return dispatcher_of(call).scripts().load_library(text, !call.session.is_client());
}

void note_changed_libraries(Call& call) {
  dispatcher_of(call).scripts().forget_old_libraries();
  call.effects().changed();
}

Result<> reply_changed(Call& call, Result<> changed) {
  TRY_DO(std::move(changed));
  note_changed_libraries(call);
  call.reply.ok();
  return {};
}

Result<> load_library(Call& call) {
  const bool replaces = call.size() == 4;
  if (call.size() > 4 || (replaces && !call.is(2, "replace")))
    return fail(fmt::format("Unknown option given: {}", call.arg(replaces ? 2 : 3).substr(0, 128)));
  TRY(scripts::Library library, read_library(call, call.words.back()));
  const std::string name = library.name;
  if (!replaces && libraries_of(call).all().contains(name))
    return fail(fmt::format("Library '{}' already exists", name));
  std::vector<scripts::Library> libraries;
  libraries.push_back(std::move(library));
  TRY_DO(libraries_of(call).add(std::move(libraries), replaces));
  note_changed_libraries(call);
  call.reply.bulk(name);
  return {};
}

Result<> delete_library(Call& call) {
  if (!libraries_of(call).remove(call.arg(2))) return fail("Library not found");
  return reply_changed(call, {});
}

Result<> flush_libraries(Call& call) {
  if (call.size() > 3)
    return fail("unknown subcommand or wrong number of arguments for 'flush'. Try FUNCTION HELP.");
  if (call.size() == 3 && !call.is(2, "async") && !call.is(2, "sync"))
    return fail("FUNCTION FLUSH only supports SYNC|ASYNC option");
  libraries_of(call).clear();
  return reply_changed(call, {});
}

Result<> end_function(Call& call) {
  TRY_DO(dispatch::end_script(dispatcher_of(call).shared(), true));
  call.reply.ok();
  return {};
}

void reply_function(resp::ReplyWriter& reply, const scripts::Function& function) {
  reply.map(3);
  reply.bulk("name");
  reply.bulk(function.name);
  reply.bulk("description");
  function.description ? reply.bulk(*function.description) : reply.null();
  reply.bulk("flags");
  const auto flags = reply.begin_set();
  std::size_t count = 0;
  for (const scripts::NamedTrait& trait : scripts::kTraits) {
    if (!has(function.traits, trait.trait)) continue;
    reply.simple(trait.name);
    ++count;
  }
  reply.end_set(flags, count);
}

// [LIBRARYNAME pattern] [WITHCODE]
Result<> list_libraries(Call& call) {
  std::optional<Bytes> pattern;
  bool with_code = false;
  for (std::size_t word = 2; word < call.size(); ++word) {
    if (!with_code && call.is(word, "withcode")) {
      with_code = true;
    } else if (pattern || !call.is(word, "libraryname")) {
      return fail(fmt::format("Unknown argument {}", call.arg(word).substr(0, 128)));
    } else if (++word == call.size()) {
      return fail("library name argument was not given");
    } else {
      pattern = call.arg(word);
    }
  }
  const auto all = call.reply.begin_array();
  std::size_t count = 0;
  for (const auto& [name, library] : libraries_of(call).all()) {
    if (pattern && !glob_match(*pattern, name, true)) continue;
    ++count;
    call.reply.map(with_code ? 4 : 3);
    call.reply.bulk("library_name");
    call.reply.bulk(name);
    call.reply.bulk("engine");
    call.reply.bulk("LUA");
    call.reply.bulk("functions");
    call.reply.array(library->functions.size());
    for (const scripts::Function& function : library->functions)
      reply_function(call.reply, function);
    if (!with_code) continue;
    call.reply.bulk("library_code");
    call.reply.bulk(library->text);
  }
  call.reply.end_array(all, count);
  return {};
}

Result<> dump_libraries(Call& call) {
  std::string payload;
  for (const auto& [name, library] : libraries_of(call).all())
    scripts::append_function(payload, library->text);
  persist::end_dump(payload);
  call.reply.bulk(payload);
  return {};
}

Result<std::vector<scripts::Library>> read_payload(Call& call, Bytes payload) {
  if (!call.is_replayed()) TRY_DO(persist::check_dump_version(payload));
  TRY(const std::vector<std::string> texts, scripts::parse_function_dump(payload));
  std::vector<scripts::Library> libraries;
  for (const std::string& text : texts) {
    TRY(scripts::Library library, read_library(call, text));
    libraries.push_back(std::move(library));
  }
  return libraries;
}

// Replicas that run another product would reject the version of the payload, although they can read
// its content. The payload is therefore logged with an older version.
void log_old_payload(Call& call) {
  if (persist::dump_version(call.arg(2)) <= persist::kRdbVersionWritten) return;
  std::string payload(persist::dump_content(call.arg(2), false).value());
  persist::end_dump(payload);
  std::vector<Bytes> words(call.words.begin(), call.words.end());
  words[2] = payload;
  call.effects().instead(words);
}

Result<> restore_libraries(Call& call) {
  const bool has_policy = call.size() == 4;
  const bool flushes = has_policy && call.is(3, "flush");
  const bool replaces = has_policy && call.is(3, "replace");
  if (call.size() > 4)
    return fail(
        "unknown subcommand or wrong number of arguments for 'restore'. Try FUNCTION HELP.");
  if (has_policy && !flushes && !replaces && !call.is(3, "append"))
    return fail("Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
  TRY(std::vector<scripts::Library> libraries, read_payload(call, call.arg(2)));
  scripts::FunctionLibraries& all = libraries_of(call);
  if (flushes) {
    scripts::FunctionLibraries restored = all;
    restored.clear();
    TRY_DO(restored.add(std::move(libraries), false));
    all = std::move(restored);
  } else {
    TRY_DO(all.add(std::move(libraries), replaces));
  }
  log_old_payload(call);
  return reply_changed(call, {});
}

void reply_running(resp::ReplyWriter& reply, const dispatch::Scripts::LongScript& script) {
  reply.map(3);
  reply.bulk("name");
  reply.bulk(script.name);
  reply.bulk("command");
  reply.array(script.words.size());
  for (const std::string& word : script.words) reply.bulk(word);
  reply.bulk("duration_ms");
  reply.integer(script.milliseconds);
}

Result<> function_stats(Call& call) {
  dispatch::Shared& shared = dispatcher_of(call).shared();
  std::optional<dispatch::Scripts::LongScript> running;
  for (dispatch::Dispatcher* const dispatcher : shared.dispatchers) {
    if (running) break;
    running = dispatcher->scripts().long_script(call.now());
    if (running && !dispatcher->scripts().state().is_function())
      return dispatch::busy_with_script(shared);
  }
  call.reply.map(2);
  call.reply.bulk("running_script");
  running ? reply_running(call.reply, *running) : call.reply.null();
  call.reply.bulk("engines");
  call.reply.map(1);
  call.reply.bulk("LUA");
  call.reply.map(2);
  call.reply.bulk("libraries_count");
  call.reply.integer(static_cast<std::int64_t>(shared.functions.all().size()));
  call.reply.bulk("functions_count");
  call.reply.integer(static_cast<std::int64_t>(shared.functions.function_count()));
  return {};
}

Result<> function_help(Call& call) {
  static constexpr std::string_view kLines[] = {
      "DELETE <library-name>",
      "    Delete a library with its functions.",
      "DUMP",
      "    Return all libraries as one payload for FUNCTION RESTORE.",
      "FLUSH [ASYNC|SYNC]",
      "    Delete all libraries.",
      "KILL",
      "    Stop a long-running function, if it has not written anything.",
      "LIST [LIBRARYNAME <pattern>] [WITHCODE]",
      "    List the libraries with their functions.",
      "LOAD [REPLACE] <function-code>",
      "    Add a library.",
      "RESTORE <payload> [APPEND|FLUSH|REPLACE]",
      "    Add the libraries of a payload (APPEND), also replacing those with the same",
      "    names (REPLACE), or replacing all existing libraries (FLUSH).",
      "STATS",
      "    Show the running function and the number of functions.",
  };
  reply_help(call, kLines);
  return {};
}

constexpr Flag kChanges = Flag::no_script | Flag::write | Flag::exclusive;
constexpr std::string_view kToAllShards = "request_policy:all_shards,response_policy:all_succeeded";

constexpr CommandSpec kSubcommands[] = {
    {.name = "function|delete",
     .summary = "Deletes a library with its functions.",
     .complexity = "O(N) in the functions.",
     .since = "7.0.0",
     .group = Group::scripting,
     .arity = exactly(3),
     .flags = kChanges,
     .syntax = "library-name",
     .tips = kToAllShards,
     .run = delete_library},
    {.name = "function|dump",
     .summary = "Returns all libraries as one payload.",
     .complexity = "O(N) in the bytes of the libraries.",
     .since = "7.0.0",
     .group = Group::scripting,
     .arity = exactly(2),
     .flags = Flag::no_script,
     .run = dump_libraries},
    {.name = "function|flush",
     .summary = "Deletes all libraries.",
     .complexity = "O(N) in the functions.",
     .since = "7.0.0",
     .group = Group::scripting,
     .arity = at_least(2),
     .flags = kChanges,
     .syntax = "[ASYNC | SYNC]",
     .tips = kToAllShards,
     .run = flush_libraries},
    {.name = "function|help",
     .summary = "Lists the subcommands.",
     .complexity = "O(1)",
     .since = "7.0.0",
     .group = Group::scripting,
     .arity = exactly(2),
     .flags = Flag::loading | Flag::stale,
     .run = function_help},
    {.name = "function|kill",
     .summary = "Stops a long-running function, if it has not written anything.",
     .complexity = "O(1)",
     .since = "7.0.0",
     .group = Group::scripting,
     .arity = exactly(2),
     .flags = Flag::no_script | Flag::allow_busy,
     .tips = "request_policy:all_shards,response_policy:one_succeeded",
     .run = end_function},
    {.name = "function|list",
     .summary = "Lists the libraries with their functions.",
     .complexity = "O(N) in the functions.",
     .since = "7.0.0",
     .group = Group::scripting,
     .arity = at_least(2),
     .flags = Flag::no_script,
     .syntax = "[LIBRARYNAME library-name-pattern] [WITHCODE]",
     .tips = "nondeterministic_output_order",
     .run = list_libraries},
    {.name = "function|load",
     .summary = "Adds a library of functions.",
     .complexity = "O(N) in the bytes of its text.",
     .since = "7.0.0",
     .group = Group::scripting,
     .arity = at_least(3),
     .flags = kChanges | Flag::deny_oom,
     .syntax = "[REPLACE] function-code",
     .tips = kToAllShards,
     .run = load_library},
    {.name = "function|restore",
     .summary = "Restores libraries from a payload of FUNCTION DUMP.",
     .complexity = "O(N) in the functions of the payload.",
     .since = "7.0.0",
     .group = Group::scripting,
     .arity = at_least(3),
     .flags = kChanges | Flag::deny_oom,
     .syntax = "serialized-value [FLUSH | APPEND | REPLACE]",
     .tips = kToAllShards,
     .run = restore_libraries},
    {.name = "function|stats",
     .summary = "Returns the running function and the number of functions.",
     .complexity = "O(1)",
     .since = "7.0.0",
     .group = Group::scripting,
     .arity = exactly(2),
     .flags = Flag::no_script | Flag::allow_busy,
     .tips = "nondeterministic_output,request_policy:all_shards,response_policy:special",
     .run = function_stats},
};
static_assert(valid(kSubcommands));

constexpr CommandSpec kTable[] = {
    {.name = "function",
     .summary = "Contains the commands that manage the libraries of functions for FCALL.",
     .complexity = "Depends on the subcommand.",
     .since = "7.0.0",
     .group = Group::scripting,
     .arity = at_least(2),
     .subcommands = kSubcommands},
};
static_assert(valid(kTable));

}  // namespace

Family function_commands() { return kTable; }

}  // namespace banyan::node
