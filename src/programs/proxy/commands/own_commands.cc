#include "programs/proxy/commands/own_commands.h"

#include <fmt/core.h>

#include "programs/proxy/commands/access_commands.h"
#include "programs/proxy/commands/acl_commands.h"
#include "programs/proxy/commands/channel_commands.h"
#include "programs/proxy/commands/client_commands.h"
#include "programs/proxy/commands/import_commands.h"
#include "programs/proxy/commands/info_command.h"
#include "programs/proxy/commands/proxy_command.h"
#include "programs/proxy/commands/script_commands.h"
#include "programs/proxy/commands/slowlog_command.h"
#include "programs/proxy/commands/transaction_commands.h"

namespace banyan::proxy {
namespace {

void run_ping(const Call& call) {
  const Bytes text = call.words().size() == 2 ? call.words()[1] : Bytes();
  if (call.client.is_in_subscriber_mode())
    return call.reply(fmt::format("*2\r\n$4\r\npong\r\n${}\r\n{}\r\n", text.size(), text));
  if (call.words().size() == 2) return call.reply_bulk(text);
  call.reply("+PONG\r\n");
}

void run_echo(const Call& call) { call.reply_bulk(call.words()[1]); }

void run_quit(const Call& call) {
  call.reply_ok();
  call.client.connection().end_later();
}

// Refuses an HTTP request. If it were forwarded, the server would close the connection that all
// clients share. The body of the request, which a web page may have chosen, must not run.
void refuse_http(const Call& call) {
  ++call.client.login().pool().counters.client_errors;
  call.reply_error("ERR this port does not serve HTTP; use the proxy's --metrics address");
  call.client.connection().end_later();
}

void refuse_cluster(const Call& call) {
  call.reply_error("ERR This instance has cluster support disabled");
}

// The listener's settings decide which servers take reads.
void run_without_effect(const Call& call) { call.reply_ok(); }

void refuse_here(const Call& call) {
  call.reply_error(
      fmt::format("ERR {} needs a connection to a server, not to a proxy", upper(call.words()[0])));
}

constexpr OwnCommand on_channels(std::string_view name, Handler run, std::size_t least) {
  return {.name = name, .run = run, .least = least, .is_alone = true, .is_for_subscribers = true};
}

constexpr OwnCommand closing(std::string_view name, Handler run) {
  return {.name = name,
          .run = run,
          .least = 1,
          .skips_auth = true,
          .is_for_subscribers = true,
          .ends_transaction = true};
}

constexpr OwnCommand kTable[] = {
    {.name = "acl", .run = run_acl, .least = 2},
    {.name = "asking", .run = refuse_cluster, .least = 1},
    {.name = "auth", .run = run_auth, .least = 2, .is_alone = true, .skips_auth = true},
    {.name = "banyan.custody", .run = refuse_here, .least = 1},
    {.name = "client", .run = run_client, .least = 2},
    {.name = "cluster", .run = refuse_cluster, .least = 2},
    {.name = "discard", .run = run_discard, .least = 1, .most = 1, .ends_transaction = true},
    {.name = "echo", .run = run_echo, .least = 2, .most = 2},
    {.name = "eval", .run = run_eval, .least = 1},
    {.name = "eval_ro", .run = run_eval, .least = 1},
    {.name = "evalsha", .run = run_evalsha, .least = 1},
    {.name = "evalsha_ro", .run = run_evalsha, .least = 1},
    {.name = "exec", .run = run_exec, .least = 1, .most = 1, .ends_transaction = true},
    {.name = "failover", .run = refuse_here, .least = 1},
    {.name = "hello", .run = run_hello, .least = 1, .is_alone = true, .skips_auth = true},
    {.name = "himport", .run = run_himport, .least = 2},
    closing("host:", refuse_http),
    {.name = "info", .run = run_info, .least = 1},
    {.name = "monitor", .run = refuse_here, .least = 1},
    {.name = "multi", .run = run_multi, .least = 1, .most = 1},
    {.name = "ping", .run = run_ping, .least = 1, .most = 2, .is_for_subscribers = true},
    closing("post", refuse_http),
    {.name = "proxy", .run = run_proxy, .least = 2},
    on_channels("psubscribe", run_subscribe, 2),
    {.name = "psync", .run = refuse_here, .least = 1},
    on_channels("punsubscribe", run_unsubscribe, 1),
    closing("quit", run_quit),
    {.name = "readonly", .run = run_without_effect, .least = 1, .most = 1},
    {.name = "readwrite", .run = run_without_effect, .least = 1, .most = 1},
    {.name = "replconf", .run = refuse_here, .least = 1},
    {.name = "replicaof", .run = refuse_here, .least = 1},
    {.name = "reset",
     .run = run_reset,
     .least = 1,
     .is_alone = true,
     .skips_auth = true,
     .is_for_subscribers = true,
     .ends_transaction = true},
    {.name = "script", .run = run_script, .least = 2},
    {.name = "select", .run = run_select, .least = 2, .most = 2, .is_alone = true},
    {.name = "shutdown", .run = refuse_here, .least = 1},
    {.name = "slaveof", .run = refuse_here, .least = 1},
    {.name = "slowlog", .run = run_slowlog, .least = 2},
    on_channels("ssubscribe", run_subscribe, 2),
    on_channels("subscribe", run_subscribe, 2),
    on_channels("sunsubscribe", run_unsubscribe, 1),
    {.name = "sync", .run = refuse_here, .least = 1},
    on_channels("unsubscribe", run_unsubscribe, 1),
    {.name = "unwatch", .run = run_unwatch, .least = 1, .most = 1, .is_alone = true},
    {.name = "wait", .run = refuse_here, .least = 1},
    {.name = "waitaof", .run = refuse_here, .least = 1},
    {.name = "waitsites", .run = refuse_here, .least = 1},
    {.name = "watch", .run = run_watch, .least = 2, .is_alone = true},
};

}  // namespace

const OwnCommand* find_own_command(Bytes name) {
  for (const OwnCommand& command : kTable)
    if (equals_ignoring_case(command.name, name)) return &command;
  return nullptr;
}

}  // namespace banyan::proxy
