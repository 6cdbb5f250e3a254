#include "programs/proxy/commands/import_commands.h"

#include <fmt/core.h>

#include "programs/proxy/core/forwarding.h"
#include "resp/request_writer.h"
#include "users/secrets.h"

namespace banyan::proxy {
namespace {

// It begins each preface, so that fieldsets do not pile up on a shared connection.
constexpr Bytes kDiscardAll = "*2\r\n$7\r\nHIMPORT\r\n$10\r\nDISCARDALL\r\n";

// The client's fieldset as a server gets it. An unknown one has a name that is never prepared.
struct ServerFieldset {
  std::string name = "unknown";
  std::string preparation;  // an encoded command, or empty
};

ServerFieldset fieldset_for_server(const Call& call) {
  const commands::Fieldset* const fieldset = call.client.fieldsets.find(call.words()[3]);
  ServerFieldset result;
  if (fieldset == nullptr) return result;
  std::vector<Bytes> words(fieldset->fields.begin(), fieldset->fields.end());
  std::string fields;
  resp::append_command(fields, words);
  result.name = users::sha256_hex(fields);
  words.insert(words.begin(), {"HIMPORT", "PREPARE", result.name});
  resp::append_command(result.preparation, words);
  return result;
}

std::vector<Bytes> with_fieldset(Words words, Bytes name) {
  std::vector<Bytes> changed(words.begin(), words.end());
  changed[3] = name;
  return changed;
}

void send_import(const Call& call) {
  Client& client = call.client;
  client::Router& router = client.login().router();
  const ServerFieldset fieldset = fieldset_for_server(call);
  client::CallOptions options = call_options(client, call.request);
  options.encoded = {};
  client::Command command =
      make_command(router, call.request.facts, with_fieldset(call.words(), fieldset.name), options);
  const std::string preface = std::string(kDiscardAll) + fieldset.preparation;
  command.bytes.insert(0, preface);
  command.preface_bytes = static_cast<std::uint32_t>(preface.size());
  command.preface_replies = fieldset.preparation.empty() ? 1 : 2;
  PendingReply& reply = begin_server_call(client, call.request, command.bytes.size());
  follow_write(client, reply, call.request.facts);
  router.start(std::move(command), reply);
}

// The fields travel on a shared connection, which a server would close for too large a request.
void prepare_fieldset(const Call& call) {
  const Words fields = call.words().subspan(3);
  std::string encoded;
  resp::append_command(encoded, fields);
  if (encoded.size() >= kLargeRequest / 2)
    return call.reply_error("ERR the fieldset is too large for a proxy");
  const Result<> prepared = call.client.fieldsets.prepare(call.words()[2], fields);
  prepared ? call.reply_ok() : call.reply_error(prepared.error().reply_line());
}

}  // namespace

void run_himport(const Call& call) {
  const client::CommandFacts* const facts = call.request.facts;
  if (facts == nullptr || !facts->changes_connection) return forward(call.client, call.request);
  if (!client::has_right_arity(*facts, call.words().size())) return call.reply_arity(facts->name);
  if (facts->name == "himport|set") return send_import(call);
  if (facts->name == "himport|prepare") return prepare_fieldset(call);
  commands::Fieldsets& fieldsets = call.client.fieldsets;
  if (facts->name == "himport|discard")
    return call.reply(fieldsets.discard(call.words()[2]) ? ":1\r\n" : ":0\r\n");
  call.reply(fmt::format(":{}\r\n", std::exchange(fieldsets, {}).all().size()));
}

bool is_import(const Request& request) {
  return request.facts != nullptr && request.facts->name == "himport|set" &&
         client::has_right_arity(*request.facts, request.words.size());
}

std::string queue_import(const Call& call, Transaction& transaction) {
  const ServerFieldset fieldset = fieldset_for_server(call);
  if (!transaction.send_first(kDiscardAll) || !transaction.send_first(fieldset.preparation)) {
    transaction.refuse();
    return "ERR the transaction uses too many fieldsets for a proxy";
  }
  return transaction.add(call.client.login().router(), with_fieldset(call.words(), fieldset.name),
                         true);
}

}  // namespace banyan::proxy
