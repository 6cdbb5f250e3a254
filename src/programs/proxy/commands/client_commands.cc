#include "programs/proxy/commands/client_commands.h"

#include <fmt/core.h>

#include "programs/proxy/commands/access_commands.h"
#include "programs/proxy/commands/client_list_commands.h"
#include "programs/proxy/commands/tracking_commands.h"
#include "programs/proxy/core/client_state.h"
#include "programs/proxy/core/forwarding.h"
#include "resp/request_writer.h"

namespace banyan::proxy {
namespace {

constexpr const char* kClientHelp[] = {
    "CLIENT <subcommand> [<arg> [value] [opt] ...]. Subcommands are:",
    "CACHING, DURABILITY, GETNAME, GETREDIR, ID, INFO, NO-EVICT, NO-TOUCH, POSITION, READ-AFTER,",
    "REPLY, SETINFO, SETNAME, TRACKING, TRACKINGINFO",
    "    As on a server; they concern the connection to the proxy.",
    "KILL, LIST, UNBLOCK",
    "    As on a server; they concern all clients of the proxy.",
    "MAINT_NOTIFICATIONS ON|OFF [moving-endpoint-type <type>]",
    "    Ask for the notice MOVING, which the proxy sends when it drains.",
    "HELP",
    "    Print this help.",
};

void set_client_fact(const Call& call) {
  const Words words = call.words();
  ClientFacts& facts = call.client.connection().facts();
  const bool is_name = words.size() == 3;
  const Bytes value = words[words.size() - 1];
  if (is_name) {
    if (!is_client_name(value)) return call.reply_bad_name("Client names");
    facts.name = value;
  } else {
    const bool is_library = equals_ignoring_case(words[2], "lib-name");
    if (!is_library && !equals_ignoring_case(words[2], "lib-ver"))
      return call.reply_error(fmt::format("ERR Unrecognized option '{}'", words[2]));
    if (!is_client_name(value)) return call.reply_bad_name(lower(words[2]));
    (is_library ? facts.library : facts.library_version) = value;
  }
  call.reply_ok();
}

// The servers validate the arguments.
void set_durability(const Call& call) {
  const Words words = call.words();
  const bool is_async = words.size() == 3 && equals_ignoring_case(words[2], "async");
  Access access = call.client.login().access();
  access.writer = is_async ? 0 : call.client.id();
  access.durability = is_async ? client::Words() : client::Words(words.begin(), words.end());
  change_access(call.client, access, kOkReply, Change::other);
}

// CLIENT READ-AFTER counts as a write of the client (see client/position.h).
void read_after(const Call& call) {
  if (call_options(call.client, call.request).from != client::ReadFrom::primary &&
      !call.client.login().pool().pool().reads_own_writes)
    return call.reply_error(
        "ERR CLIENT READ-AFTER needs --read-own-writes when the proxy reads from replicas");
  forward(call.client, call.request);
}

void set_reply_mode(const Call& call) {
  const Bytes mode = call.words()[2];
  ReplyQueue& replies = call.client.replies();
  if (equals_ignoring_case(mode, "on")) {
    replies.set_mode(ReplyMode::on);
    call.reply_ok();
  } else if (equals_ignoring_case(mode, "off")) {
    replies.set_mode(ReplyMode::off);
  } else if (equals_ignoring_case(mode, "skip")) {
    if (replies.mode() != ReplyMode::off) replies.set_mode(ReplyMode::skip);
  } else {
    call.reply_error("ERR syntax error");
  }
}

// The proxy knows one address for its clients, and gives it whichever type they ask for.
void ask_for_notices(const Call& call) {
  const Words words = call.words();
  const std::string mode = lower(words[2]);
  const bool has_type = words.size() == 5 && equals_ignoring_case(words[3], "moving-endpoint-type");
  if ((mode != "on" && mode != "off") || (words.size() != 3 && !has_type))
    return call.reply_error("ERR syntax error");
  const std::string type = has_type ? lower(words[4]) : "";
  if (has_type && type != "none" && type != "internal-ip" && type != "internal-fqdn" &&
      type != "external-ip" && type != "external-fqdn")
    return call.reply_error(
        "ERR moving-endpoint-type must be internal-ip, internal-fqdn, external-ip, external-fqdn "
        "or none");
  if (mode == "on" && call.protocol() != 3)
    return call.reply_error("ERR CLIENT MAINT_NOTIFICATIONS needs RESP3 (HELLO 3)");
  call.client.notice.handshake = describe_handshake(call.client);
  call.client.notice.wish = mode == "off"    ? NoticeWish::no_notice
                            : !has_type      ? NoticeWish::either
                            : type == "none" ? NoticeWish::without_address
                                             : NoticeWish::with_address;
  call.reply_ok();
}

// A server answers this, on one of the client's own connections.
void ask_for_tracking_info(const Call& call) {
  const Login& login = call.client.login();
  client::Command command{.is_readonly = true, .timeout = request_timeout(login)};
  resp::append_command(command.bytes, call.words());
  login.router().start(std::move(command), call.client.replies().begin());
}

}  // namespace

void run_client(const Call& call) {
  const Words words = call.words();
  const ClientFacts& facts = call.client.connection().facts();
  const std::string verb = lower(words[1]);
  const auto needs = [&](std::size_t count) {
    if (words.size() == count) return true;
    call.reply_arity("client|" + verb);
    return false;
  };
  if (verb == "id") {
    if (needs(2)) call.reply(fmt::format(":{}\r\n", call.client.id()));
  } else if (verb == "getname") {
    if (needs(2))
      facts.name.empty() ? call.reply(null_bulk(call.protocol())) : call.reply_bulk(facts.name);
  } else if (verb == "setname" || verb == "setinfo") {
    if (needs(verb == "setname" ? 3 : 4)) set_client_fact(call);
  } else if (verb == "info") {
    if (needs(2)) run_client_info(call);
  } else if (verb == "reply") {
    if (needs(3)) set_reply_mode(call);
  } else if (verb == "no-evict" || verb == "no-touch") {
    if (!needs(3)) return;
    const bool is_known =
        equals_ignoring_case(words[2], "on") || equals_ignoring_case(words[2], "off");
    is_known ? call.reply_ok() : call.reply_error("ERR syntax error");
  } else if (verb == "capa") {
    call.reply_ok();
  } else if (verb == "maint_notifications") {
    words.size() > 2 ? ask_for_notices(call) : call.reply_arity("client|maint_notifications");
  } else if (verb == "help") {
    call.reply_help(kClientHelp);
  } else if (verb == "getredir") {
    if (needs(2)) call.reply(call.client.login().access().is_tracking() ? ":0\r\n" : ":-1\r\n");
  } else if (verb == "tracking") {
    words.size() > 2 ? run_client_tracking(call) : call.reply_arity("client|tracking");
  } else if (verb == "caching") {
    if (needs(3)) run_client_caching(call);
  } else if (verb == "trackinginfo") {
    if (needs(2)) ask_for_tracking_info(call);
  } else if (verb == "list") {
    run_client_list(call);
  } else if (verb == "kill") {
    run_client_kill(call);
  } else if (verb == "unblock") {
    run_client_unblock(call);
  } else if (verb == "durability") {
    set_durability(call);
  } else if (verb == "position") {
    forward(call.client, call.request);
  } else if (verb == "read-after") {
    read_after(call);
  } else if (verb == "pause" || verb == "unpause") {
    call.reply_error(
        fmt::format("ERR CLIENT {} needs a connection to a server, not to a proxy", upper(verb)));
  } else {
    call.reply_error(fmt::format("ERR unknown subcommand '{}'. Try CLIENT HELP.", words[1]));
  }
}

}  // namespace banyan::proxy
