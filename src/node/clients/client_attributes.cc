// CLIENT CAPA, GETNAME, ID, NO-EVICT, NO-TOUCH, RECEIPT, REPLY, SETINFO, SETNAME: what the calling
// client says of itself.
#include <algorithm>

#include <fmt/core.h>

#include "base/number.h"
#include "base/tools.h"
#include "dispatch/handlers.h"
#include "node/clients/client_handlers.h"
#include "node/node.h"

namespace banyan::node {

using namespace commands;

namespace {

// Values in CLIENT LIST must not contain spaces, which separate its fields.
bool is_printable(Bytes text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return c >= '!' && c <= '~'; });
}

// ON or OFF.
Result<bool> parse_switch(const Call& call) {
  if (call.is(2, "on")) return true;
  if (call.is(2, "off")) return false;
  return fail(Errc::syntax);
}

}  // namespace

Result<> check_client_name(Bytes name) {
  if (is_printable(name)) return {};
  return fail("Client names cannot contain spaces, newlines or special characters.");
}

void name_client(Call& call, Bytes name) {
  call.session.name = name;
  if (!is_tool_name(name)) return;
  const Result<ClientSession*> client = client_of(call);
  if (!client) return;
  (*client)->is_tool = true;
  dispatch::dispatcher_of(call).tool_traffic().begin();  // for the rest of the pipeline
}

Result<> client_import_source(Call& call) {
  TRY(const bool is_on, parse_switch(call));
  if (is_on && !node_of(call).policy().imports) return fail("Server is not in import mode");
  call.session.is_import_source = is_on;
  call.reply.ok();
  return {};
}

// What a client is able to do beyond the protocol. Unknown words are for later versions.
Result<> client_capa(Call& call) {
  for (std::size_t i = 2; i < call.size(); ++i)
    if (call.is(i, "redirect")) dispatch::state_of(call.session).follows_redirects = true;
  call.reply.ok();
  return {};
}

// The user is a part of the owner, so that nobody gets the reply to a command of another user.
Result<> client_receipt(Call& call) {
  constexpr std::size_t kCallerBytesMax = 64;
  const Bytes caller = call.arg(2);
  if (caller.empty() || caller.size() > kCallerBytesMax || !is_printable(caller))
    return fail("the caller must have 1 to 64 printable characters without spaces");
  const auto number = parse_unsigned(call.arg(3));
  if (!number) return fail("the number must be a non-negative integer");
  const Bytes user = call.session.user == nullptr ? Bytes() : Bytes(call.session.user->name);
  dispatch::state_of(call.session).receipt =
      dispatch::ReceiptTicket{.owner = fmt::format("{} {}", user, caller), .number = *number};
  call.reply.ok();
  return {};
}

Result<> client_getname(Call& call) {
  if (call.session.name.empty()) {
    call.reply.null();
  } else {
    call.reply.bulk(call.session.name);
  }
  return {};
}

Result<> client_id(Call& call) {
  call.reply.integer(static_cast<std::int64_t>(call.session.id));
  return {};
}

Result<> client_no_evict(Call& call) {
  TRY(call.session.no_evict, parse_switch(call));
  call.reply.ok();
  return {};
}

Result<> client_no_touch(Call& call) {
  TRY(call.session.no_touch, parse_switch(call));
  call.reply.ok();
  return {};
}

Result<> client_reply(Call& call) {
  ReplyMode& mode = call.session.reply_mode;
  if (call.is(2, "on")) {
    mode = ReplyMode::on;
    call.reply.ok();
  } else if (call.is(2, "off")) {
    mode = ReplyMode::off;
  } else if (call.is(2, "skip")) {
    if (mode != ReplyMode::off) mode = ReplyMode::skip_next;
  } else {
    return fail(Errc::syntax);
  }
  return {};
}

Result<> client_setinfo(Call& call) {
  const bool is_name = call.is(2, "lib-name");
  if (!is_name && !call.is(2, "lib-ver"))
    return fail(fmt::format("Unrecognized option '{}'", call.arg(2)));
  if (!is_printable(call.arg(3)))
    return fail(
        fmt::format("{} cannot contain spaces, newlines or special characters.", call.arg(2)));
  (is_name ? call.session.library_name : call.session.library_version) = call.arg(3);
  call.reply.ok();
  return {};
}

Result<> client_setname(Call& call) {
  TRY_DO(check_client_name(call.arg(2)));
  name_client(call, call.arg(2));
  call.reply.ok();
  return {};
}

}  // namespace banyan::node
