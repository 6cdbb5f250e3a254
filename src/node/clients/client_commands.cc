// CLIENT: its command table, and the subcommands about the calling client.
#include <algorithm>
#include <limits>

#include <fmt/core.h>

#include "commands/syntax.h"
#include "node/clients/client_handlers.h"
#include "node/clients/pause.h"
#include "node/families.h"

namespace banyan::node {

using namespace commands;
using dispatch::PauseKind;

Result<ClientSession*> client_of(Call& call) {
  if (call.session.kind == SessionKind::normal) {
    auto& session = static_cast<ClientSession&>(call.session);
    if (session.connection != nullptr) return &session;
  }
  return fail(fmt::format("'{}' can only be used on a client connection", call.spec.name));
}

std::unexpected<Error> too_many_arguments(const Call& call) {
  return fail(fmt::format(
      "unknown subcommand or wrong number of arguments for '{}'. Try CLIENT HELP.", call.arg(1)));
}

namespace {

Result<> client_help(Call& call);

constexpr Flag kAlways = Flag::loading | Flag::stale | Flag::while_paused;
constexpr Flag kOwn = kAlways | Flag::no_script | Flag::sentinel;
constexpr Flag kOthers = kOwn | Flag::admin | Flag::exclusive;
constexpr std::string_view kToAllNodes = "request_policy:all_nodes,response_policy:all_succeeded";

constexpr CommandSpec kSubcommands[] = {
    {.name = "client|caching",
     .summary = "Sets whether the keys that the next command reads are tracked for caching.",
     .complexity = "O(1)",
     .since = "6.0.0",
     .group = Group::connection,
     .arity = exactly(3),
     .flags = kAlways | Flag::no_script,
     .categories = Category::connection,
     .syntax = "<mode: YES | NO>",
     .run = client_caching},
    {.name = "client|capa",
     .summary = "Declares capabilities of this client. With `redirect`, a replica replies with the "
                "address of its primary.",
     .complexity = "O(1)",
     .since = "8.0.0",
     .group = Group::connection,
     .arity = at_least(3),
     .flags = kAlways | Flag::no_script | Flag::allow_busy,
     .categories = Category::connection,
     .syntax = "capability [capability ...]",
     .run = client_capa},
    {.name = "client|durability",
     .summary = "Delays the replies to this connection's writes until they are on a majority of "
                "the nodes, or on disk.",
     .complexity = "O(1)",
     .since = "7.2.0",
     .group = Group::connection,
     .arity = at_least(3),
     .flags = kAlways | Flag::no_script | Flag::no_multi,  // EXEC is under the present one
     .categories = Category::connection,
     .syntax = "<certainty: QUORUM | FSYNC | ASYNC> [NODES nodes:integer] "
               "[TIMEOUT milliseconds:integer]",
     .run = client_durability},
    {.name = "client|getname",
     .summary = "Returns the name of this connection.",
     .complexity = "O(1)",
     .since = "2.6.9",
     .group = Group::connection,
     .arity = exactly(2),
     .flags = kOwn,
     .categories = Category::connection,
     .run = client_getname},
    {.name = "client|getredir",
     .summary =
         "Returns the id of the client that receives this connection's invalidation messages.",
     .complexity = "O(1)",
     .since = "6.0.0",
     .group = Group::connection,
     .arity = exactly(2),
     .flags = kOwn,
     .categories = Category::connection,
     .run = client_getredir},
    {.name = "client|help",
     .summary = "Describes the subcommands.",
     .complexity = "O(1)",
     .since = "5.0.0",
     .group = Group::connection,
     .arity = exactly(2),
     .flags = kAlways | Flag::sentinel,
     .categories = Category::connection,
     .run = client_help},
    {.name = "client|id",
     .summary = "Returns the id of this connection.",
     .complexity = "O(1)",
     .since = "5.0.0",
     .group = Group::connection,
     .arity = exactly(2),
     .flags = kOwn,
     .categories = Category::connection,
     .run = client_id},
    {.name = "client|import-source",
     .summary = "Lets this connection see expired keys, while import-mode is on.",
     .complexity = "O(1)",
     .since = "8.1.0",
     .group = Group::connection,
     .arity = exactly(3),
     .flags = kOwn,
     .categories = Category::connection,
     .syntax = "<enabled: ON | OFF>",
     .run = client_import_source},
    {.name = "client|info",
     .summary = "Describes this connection.",
     .complexity = "O(1)",
     .since = "6.2.0",
     .group = Group::connection,
     .arity = exactly(2),
     .flags = kOwn,
     .categories = Category::connection,
     .tips = "nondeterministic_output",
     .run = client_info},
    {.name = "client|kill",
     .summary =
         "Closes the connection with a given address, or all connections that match the filters.",
     .complexity = "O(N), N being the number of connections.",
     .since = "2.4.0",
     .group = Group::connection,
     .arity = at_least(3),
     .flags = kOthers,
     .categories = Category::connection,
     .syntax =
         "<filter: old-format | <new-format: ID client-id:integer | TYPE <client-type: NORMAL | "
         "MASTER | PRIMARY | SLAVE | REPLICA | PUBSUB> | USER username | ADDR addr | LADDR laddr | "
         "SKIPME <skipme: YES | NO> | MAXAGE maxage:integer | IDLE idle:integer | NAME name | "
         "FLAGS flags | LIB-NAME lib-name | LIB-VER lib-ver | DB db | CAPA capa | IP ip | NOT-ID "
         "not-id | NOT-TYPE not-type | NOT-USER not-user | NOT-ADDR not-addr | NOT-LADDR not-laddr "
         "| NOT-NAME not-name | NOT-FLAGS not-flags | NOT-LIB-NAME not-lib-name | NOT-LIB-VER "
         "not-lib-ver | NOT-DB not-db | NOT-CAPA not-capa | NOT-IP not-ip> ...>",
     .run = client_kill},
    {.name = "client|list",
     .summary = "Describes the open connections.",
     .complexity = "O(N), N being the number of connections.",
     .since = "2.4.0",
     .group = Group::connection,
     .arity = at_least(2),
     .flags = kOthers,
     .categories = Category::connection,
     .syntax = "[<filter: ID client-id:integer | TYPE <client-type: NORMAL | MASTER | PRIMARY | "
               "SLAVE | REPLICA | PUBSUB> | USER username | ADDR addr | LADDR laddr | SKIPME "
               "<skipme: YES | NO> | MAXAGE maxage:integer | IDLE idle:integer | NAME name | FLAGS "
               "flags | LIB-NAME lib-name | LIB-VER lib-ver | DB db | CAPA capa | IP ip | NOT-ID "
               "not-id | NOT-TYPE not-type | NOT-USER not-user | NOT-ADDR not-addr | NOT-LADDR "
               "not-laddr | NOT-NAME not-name | NOT-FLAGS not-flags | NOT-LIB-NAME not-lib-name | "
               "NOT-LIB-VER not-lib-ver | NOT-DB not-db | NOT-CAPA not-capa | NOT-IP not-ip> ...]",
     .tips = "nondeterministic_output",
     .run = client_list},
    {.name = "client|no-evict",
     .summary = "Protects this connection from being closed when clients use too much memory.",
     .complexity = "O(1)",
     .since = "7.0.0",
     .group = Group::connection,
     .arity = exactly(3),
     .flags = kOwn | Flag::admin,
     .categories = Category::connection,
     .syntax = "<enabled: ON | OFF>",
     .run = client_no_evict},
    {.name = "client|no-touch",
     .summary = "Stops the commands of this connection from updating the access times of keys.",
     .complexity = "O(1)",
     .since = "7.2.0",
     .group = Group::connection,
     .arity = exactly(3),
     .flags = kAlways | Flag::no_script,
     .categories = Category::connection,
     .syntax = "<enabled: ON | OFF>",
     .run = client_no_touch},
    {.name = "client|pause",
     .summary = "Pauses all commands, or only writes, for a number of milliseconds.",
     .complexity = "O(1)",
     .since = "3.0.0",
     .group = Group::connection,
     .arity = at_least(3),
     .flags = Flag::loading | Flag::stale | Flag::no_script | Flag::sentinel | Flag::admin |
              Flag::exclusive,  // a pause of all holds the next one back, not its end
     .categories = Category::connection,
     .syntax = "timeout [mode: WRITE | ALL]",
     .run = client_pause},
    {.name = "client|position",
     .summary = "Returns the replication position after this connection's last write, for CLIENT "
                "READ-AFTER.",
     .complexity = "O(1)",
     .since = "7.2.0",
     .group = Group::connection,
     .arity = exactly(2),
     .flags = kAlways | Flag::no_script,
     .categories = Category::connection,
     .tips = "nondeterministic_output",
     .run = client_position},
    {.name = "client|read-after",
     .summary = "Waits until this replica has applied all writes up to a position.",
     .complexity = "O(1)",
     .since = "7.2.0",
     .group = Group::connection,
     .arity = at_least(3),
     .flags = kAlways | Flag::no_script | Flag::blocking | Flag::ends_batch,
     .categories = Category::connection,
     .syntax = "position [timeout:integer]",
     .run = client_read_after},
    {.name = "client|receipt",
     .summary = "Identifies the next blocking command, so that a retry gets the same reply.",
     .complexity = "O(1)",
     .since = "8.6.0",
     .group = Group::connection,
     .arity = exactly(4),
     .flags = kAlways | Flag::no_script | Flag::no_multi,
     .categories = Category::connection,
     .syntax = "caller number:integer",
     .run = client_receipt},
    {.name = "client|reply",
     .summary = "Turns the replies to this connection on or off.",
     .complexity = "O(1)",
     .since = "3.2.0",
     .group = Group::connection,
     .arity = exactly(3),
     .flags = kOwn,
     .categories = Category::connection,
     .syntax = "<action: ON | OFF | SKIP>",
     .run = client_reply},
    {.name = "client|setinfo",
     .summary = "Records the name or version of the client library that uses this connection.",
     .complexity = "O(1)",
     .since = "7.2.0",
     .group = Group::connection,
     .arity = exactly(4),
     .flags = kOwn,
     .categories = Category::connection,
     .syntax = "<attr: LIB-NAME libname | LIB-VER libver>",
     .tips = kToAllNodes,
     .run = client_setinfo},
    {.name = "client|setname",
     .summary = "Gives this connection a name.",
     .complexity = "O(1)",
     .since = "2.6.9",
     .group = Group::connection,
     .arity = exactly(3),
     .flags = kOwn,
     .categories = Category::connection,
     .syntax = "connection-name",
     .tips = kToAllNodes,
     .run = client_setname},
    {.name = "client|tracking",
     .summary = "Turns invalidation messages for the keys that this client caches on or off.",
     .complexity = "O(N) in the prefixes.",
     .since = "6.0.0",
     .group = Group::connection,
     .arity = at_least(3),
     .flags = kAlways | Flag::no_script | Flag::exclusive | Flag::changes_subscriptions,
     .categories = Category::connection,
     .syntax =
         "<status: ON | OFF> [REDIRECT client-id:integer] [PREFIX prefix [PREFIX prefix ...]] "
         "[BCAST] [OPTIN] [OPTOUT] [NOLOOP]",
     .run = client_tracking},
    {.name = "client|trackinginfo",
     .summary = "Returns the tracking options of this connection.",
     .complexity = "O(1)",
     .since = "6.2.0",
     .group = Group::connection,
     .arity = exactly(2),
     .flags = kAlways | Flag::no_script,
     .categories = Category::connection,
     .run = client_trackinginfo},
    {.name = "client|unblock",
     .summary = "Unblocks another client that is waiting in a blocking command.",
     .complexity = "O(N), N being the number of workers.",
     .since = "5.0.0",
     .group = Group::connection,
     .arity = at_least(3),
     .flags = kOthers,
     .categories = Category::connection,
     .syntax = "client-id:integer [unblock-type: TIMEOUT | ERROR]",
     .run = client_unblock},
    {.name = "client|unpause",
     .summary = "Ends a pause that CLIENT PAUSE began.",
     .complexity = "O(N), N being the number of clients that wait.",
     .since = "6.2.0",
     .group = Group::connection,
     .arity = exactly(2),
     .flags = kOthers,
     .categories = Category::connection,
     .run = client_unpause},
};
static_assert(valid(kSubcommands));

constexpr CommandSpec kTable[] = {
    {.name = "client",
     .summary = "Contains the commands that manage client connections.",
     .complexity = "Depends on the subcommand.",
     .since = "2.4.0",
     .group = Group::connection,
     .arity = at_least(2),
     .flags = Flag::sentinel,
     .subcommands = kSubcommands},
};
static_assert(valid(kTable));

Result<> client_help(Call& call) {
  call.reply.array(2 * std::size(kSubcommands) + 1);
  call.reply.simple("CLIENT <subcommand> [<arg> [value] [opt] ...]. Subcommands are:");
  for (const CommandSpec& spec : kSubcommands) {
    std::string title = upper(spec.name.substr(kTable[0].name.size() + 1));
    if (!spec.syntax.empty()) title += ' ';
    call.reply.simple(title += commands::plain_syntax(spec.syntax));
    call.reply.simple(fmt::format("    {}", spec.summary));
  }
  return {};
}

}  // namespace

Result<> client_pause(Call& call) {
  if (call.size() > 4) return too_many_arguments(call);
  PauseKind kind = PauseKind::all;
  if (call.size() == 4 && call.is(3, "write")) {
    kind = PauseKind::write;
  } else if (call.size() == 4 && !call.is(3, "all")) {
    return fail("CLIENT PAUSE mode must be WRITE or ALL");
  }
  const auto length_ms = parse_int(call.arg(2));
  if (!length_ms) return fail("timeout is not an integer or out of range");
  if (*length_ms < 0) return fail("timeout is negative");
  if (*length_ms > std::numeric_limits<std::int64_t>::max() - call.now())
    return fail("timeout is out of range");
  TRY(ClientSession * self, client_of(call));
  const Duration length = *length_ms > Duration::max() / 1ms
                              ? Duration::max()
                              : Duration(std::chrono::milliseconds(*length_ms));
  node_of(call).pause().begin(PausePurpose::client_command,
                              self->connection->worker().loop().precise_now(), length, kind);
  call.reply.ok();
  return {};
}

Result<> client_unpause(Call& call) {
  node_of(call).pause().end(PausePurpose::client_command);
  call.reply.ok();
  return {};
}

Family client_commands() { return kTable; }

}  // namespace banyan::node
