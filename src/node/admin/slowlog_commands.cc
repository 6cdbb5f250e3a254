// SLOWLOG and COMMANDLOG: the latest slow commands, and those with a large request or reply.
#include "commands/help.h"
#include "node/admin/slowlog.h"
#include "node/clients/access.h"
#include "node/clients/metrics.h"
#include "node/families.h"

namespace banyan::node {

using namespace commands;

namespace {

void reply_entry(Call& call, const SlowEntry& entry, CommandLog log) {
  resp::ReplyWriter& reply = call.reply;
  reply.array(6);
  reply.integer(static_cast<std::int64_t>(entry.id));
  reply.integer(entry.time / 1000);
  reply.integer(log == CommandLog::slow
                    ? static_cast<std::int64_t>(node_of(call).metrics().to_us(entry.took))
                    : static_cast<std::int64_t>(entry.took));
  reply.array(entry.words.size());
  for (const std::string& word : entry.words) reply.bulk(word);
  reply.bulk(entry.peer);
  reply.bulk(entry.client_name);
}

// Of COMMANDLOG, the last word names the log.
Result<CommandLog> named_log(const Call& call) {
  const std::size_t last = call.size() - 1;
  if (call.spec.name.starts_with("slowlog") || call.is(last, "slow")) return CommandLog::slow;
  if (call.is(last, "large-request")) return CommandLog::large_request;
  if (call.is(last, "large-reply")) return CommandLog::large_reply;
  return fail("type should be one of the following: slow, large-request, large-reply");
}

Result<> slowlog_get(Call& call) {
  std::size_t count = 10;
  if (call.size() > 3 && call.spec.name == "slowlog|get")
    return fail("unknown subcommand or wrong number of arguments for 'get'. Try SLOWLOG HELP.");
  if (call.size() >= 3) {
    const auto given = parse_int(call.arg(2));
    if (!given || *given < -1) return fail("count should be greater than or equal to -1");
    count = static_cast<std::size_t>(*given);  // -1: as many as there are
  }
  TRY(const CommandLog log, named_log(call));
  const auto entries = node_of(call).slow_log().newest(count, log);
  call.reply.array(entries.size());
  for (const SlowEntry* entry : entries) reply_entry(call, *entry, log);
  return {};
}

Result<> len(Call& call) {
  TRY(const CommandLog log, named_log(call));
  call.reply.integer(static_cast<std::int64_t>(node_of(call).slow_log().size(log)));
  return {};
}

Result<> slowlog_reset(Call& call) {
  TRY(const CommandLog log, named_log(call));
  node_of(call).slow_log().clear(log);
  call.reply.ok();
  return {};
}

Result<> commandlog_help(Call& call) {
  static constexpr std::string_view kLines[] = {
      "GET <count> <type>",
      "    Show the last <count> entries (-1 = all), newest first. The type is SLOW,",
      "    LARGE-REQUEST or LARGE-REPLY. An entry's third field is its microseconds or bytes.",
      "LEN <type>",
      "    Count the entries.",
      "RESET <type>",
      "    Drop all entries.",
  };
  reply_help(call, kLines);
  return {};
}

Result<> slowlog_help(Call& call) {
  static constexpr std::string_view kLines[] = {
      "GET [<count>]",
      "    Show the last <count> entries (default 10, -1 = all), newest first: id, time",
      "    of day, duration in microseconds, the command's arguments, the client's address",
      "    and name.",
      "LEN",
      "    Count the entries.",
      "RESET",
      "    Drop all entries.",
  };
  reply_help(call, kLines);
  return {};
}

constexpr Flag kFlags = Flag::admin | Flag::loading | Flag::stale | Flag::exclusive;

constexpr CommandSpec kSubcommands[] = {
    {.name = "slowlog|get",
     .summary = "Returns the most recent slow commands.",
     .complexity = "O(N) with N entries",
     .since = "2.2.12",
     .group = Group::server,
     .arity = at_least(2),
     .flags = kFlags,
     .syntax = "[count]",
     .tips = "request_policy:all_nodes,nondeterministic_output",
     .run = slowlog_get},
    {.name = "slowlog|help",
     .summary = "Lists the subcommands.",
     .complexity = "O(1)",
     .since = "6.2.0",
     .group = Group::server,
     .arity = exactly(2),
     .flags = Flag::loading | Flag::stale,
     .run = slowlog_help},
    {.name = "slowlog|len",
     .summary = "Counts the entries of the slow log.",
     .complexity = "O(1)",
     .since = "2.2.12",
     .group = Group::server,
     .arity = exactly(2),
     .flags = kFlags,
     .tips = "request_policy:all_nodes,response_policy:agg_sum,nondeterministic_output",
     .run = len},
    {.name = "slowlog|reset",
     .summary = "Drops the entries of the slow log.",
     .complexity = "O(N) with N entries",
     .since = "2.2.12",
     .group = Group::server,
     .arity = exactly(2),
     .flags = kFlags,
     .tips = "request_policy:all_nodes,response_policy:all_succeeded",
     .run = slowlog_reset},
};
static_assert(valid(kSubcommands));

constexpr CommandSpec kCommandLogSubcommands[] = {
    {.name = "commandlog|get",
     .summary = "Shows the last commands that were slow or large.",
     .complexity = "O(N) with N entries",
     .since = "8.1.0",
     .group = Group::server,
     .arity = exactly(4),
     .flags = kFlags,
     .syntax = "count <type: SLOW | LARGE-REQUEST | LARGE-REPLY>",
     .tips = "request_policy:all_nodes,nondeterministic_output",
     .run = slowlog_get},
    {.name = "commandlog|help",
     .summary = "Lists the subcommands.",
     .complexity = "O(1)",
     .since = "8.1.0",
     .group = Group::server,
     .arity = exactly(2),
     .flags = Flag::loading | Flag::stale,
     .run = commandlog_help},
    {.name = "commandlog|len",
     .summary = "Counts the entries of a command log.",
     .complexity = "O(1)",
     .since = "8.1.0",
     .group = Group::server,
     .arity = exactly(3),
     .flags = kFlags,
     .syntax = "<type: SLOW | LARGE-REQUEST | LARGE-REPLY>",
     .tips = "request_policy:all_nodes,response_policy:agg_sum,nondeterministic_output",
     .run = len},
    {.name = "commandlog|reset",
     .summary = "Drops the entries of a command log.",
     .complexity = "O(N) with N entries",
     .since = "8.1.0",
     .group = Group::server,
     .arity = exactly(3),
     .flags = kFlags,
     .syntax = "<type: SLOW | LARGE-REQUEST | LARGE-REPLY>",
     .tips = "request_policy:all_nodes,response_policy:all_succeeded",
     .run = slowlog_reset},
};
static_assert(valid(kCommandLogSubcommands));

constexpr CommandSpec kTable[] = {
    {.name = "commandlog",
     .summary = "Shows the last commands that were slow, or had a large request or reply.",
     .complexity = "Depends on the subcommand.",
     .since = "8.1.0",
     .group = Group::server,
     .arity = at_least(2),
     .subcommands = kCommandLogSubcommands},
    {.name = "slowlog",
     .summary = "Returns the most recent slow commands.",
     .complexity = "Depends on the subcommand.",
     .since = "2.2.12",
     .group = Group::server,
     .arity = at_least(2),
     .subcommands = kSubcommands},
};
static_assert(valid(kTable));

}  // namespace

Family slowlog_commands() { return kTable; }

}  // namespace banyan::node
