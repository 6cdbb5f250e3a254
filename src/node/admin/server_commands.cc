// DBSIZE, and MODULE for the modules that are built in.
#include "commands/help.h"
#include "data/store/visible_keys.h"
#include "node/clients/access.h"
#include "node/families.h"
#include "resp/modules.h"

namespace banyan::node {

using namespace commands;

namespace {

Result<> dbsize(Call& call) {
  const store::VisibleKeys database(node_of(call).keyspace(), call.db.number());
  call.reply.integer(static_cast<std::int64_t>(database.size()));
  return {};
}

Result<> module_list(Call& call) {
  call.reply.output().append(resp::encode_modules(call.reply.protocol() == resp::Protocol::resp3));
  return {};
}

Result<> check_module_command(Call& call) {
  if (is_allowed(node_of(call).settings().security.module_command, call.session)) return {};
  return not_allowed("MODULE", "enable-module-command");
}

Result<> module_load(Call& call) {
  TRY_DO(check_module_command(call));
  if (resp::is_file_of_built_in_module(call.arg(2))) {
    if (call.size() > 3)
      node_of(call).logger().warning("The module {} is built in, and ignores its arguments.",
                                     call.arg(2));
    call.reply.ok();
    return {};
  }
  node_of(call).logger().warning("Cannot load the module {}: Banyan does not support modules.",
                                 call.arg(2));
  return fail("Error loading the extension. Please check the server logs.");
}

Result<> module_unload(Call& call) {
  TRY_DO(check_module_command(call));
  if (resp::find_module(call.arg(2)) != nullptr)
    return fail("Error unloading module: the module is built in");
  return fail("Error unloading module: no such module with that name");
}

Result<> module_help(Call& call) {
  static constexpr std::string_view kLines[] = {
      "LIST",
      "    List the built-in modules.",
      "LOAD <path> [<arg> ...]",
      "    Does nothing for a module that is built in, and fails for any other.",
      "LOADEX <path> [[CONFIG NAME VALUE] ...] [ARGS arg ...]",
      "    Does nothing for a module that is built in, and fails for any other.",
      "UNLOAD <name>",
      "    Always fails, because the modules are built in.",
  };
  reply_help(call, kLines);
  return {};
}

constexpr Flag kModule =
    Flag::no_async_loading | Flag::admin | Flag::no_script | Flag::protected_command;

constexpr CommandSpec kModuleSubcommands[] = {
    {.name = "module|help",
     .summary = "Lists the subcommands.",
     .complexity = "O(1)",
     .since = "5.0.0",
     .group = Group::server,
     .arity = exactly(2),
     .flags = Flag::loading | Flag::stale,
     .run = module_help},
    {.name = "module|list",
     .summary = "Lists the built-in modules.",
     .complexity = "O(N) with N modules",
     .since = "4.0.0",
     .group = Group::server,
     .arity = exactly(2),
     .flags = Flag::admin | Flag::no_script,
     .tips = "nondeterministic_output_order",
     .run = module_list},
    {.name = "module|load",
     .summary = "Accepts a module that is built in, and refuses any other.",
     .complexity = "O(1)",
     .since = "4.0.0",
     .group = Group::server,
     .arity = at_least(3),
     .flags = kModule,
     .syntax = "path [arg ...]",
     .run = module_load},
    {.name = "module|loadex",
     .summary = "Does the same as MODULE LOAD, and ignores the settings.",
     .complexity = "O(1)",
     .since = "7.0.0",
     .group = Group::server,
     .arity = at_least(3),
     .flags = kModule,
     .syntax = "path [CONFIG <configs: name value> ...] [ARGS args ...]",
     .run = module_load},
    {.name = "module|unload",
     .summary = "Refuses to unload a module.",
     .complexity = "O(1)",
     .since = "4.0.0",
     .group = Group::server,
     .arity = exactly(3),
     .flags = kModule,
     .syntax = "name",
     .run = module_unload},
};
static_assert(valid(kModuleSubcommands));

constexpr CommandSpec kTable[] = {
    {.name = "dbsize",
     .summary = "Counts the keys of the selected database.",
     .complexity = "O(1)",
     .since = "1.0.0",
     .group = Group::server,
     .arity = exactly(1),
     .flags = Flag::readonly | Flag::fast | Flag::shares_keys,
     .categories = Category::keyspace,
     .tips = "request_policy:all_shards,response_policy:agg_sum",
     .reads_any_key = always,
     .run = dbsize},
    {.name = "module",
     .summary = "Contains the commands for modules.",
     .complexity = "Depends on the subcommand.",
     .since = "4.0.0",
     .group = Group::server,
     .arity = at_least(2),
     .subcommands = kModuleSubcommands},
};
static_assert(valid(kTable));

}  // namespace

Family server_commands() { return kTable; }

}  // namespace banyan::node
