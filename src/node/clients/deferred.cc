#include "node/clients/deferred.h"

#include "dispatch/guarded_commands.h"
#include "dispatch/handlers.h"
#include "dispatch/scripts.h"

namespace banyan::node {

Result<DeferredReply> defer_reply(commands::Call& call) {
  if (call.session.kind != commands::SessionKind::normal)
    return fail("this command cannot block in this context");
  if (dispatch::dispatcher_of(call).scripts().is_running())
    return fail("This Redis command is not allowed from script");
  auto& session = static_cast<ClientSession&>(call.session);
  auto& worker = static_cast<Worker&>(session.connection->worker());
  const std::size_t part = dispatch::dispatcher_of(call).defer_reply();
  if (part <= 1) ++session.deferrals;
  return DeferredReply{.worker = &worker,
                       .id = session.id,
                       .part = part,
                       .number = session.deferrals,
                       .silent = session.reply_mode != commands::ReplyMode::on};
}

bool is_there(const DeferredReply& client) {
  const Connection* connection = client.worker->find(client.id);
  return connection != nullptr && !connection->is_closing();
}

DeferredReply take_over(const DeferredReply& client, ClientSession& session) {
  DeferredReply later = client;
  later.number = ++session.deferrals;
  return later;
}

void answer(const DeferredReply& client, WriteReply reply, bool closes) {
  client.worker->loop().post([client, closes, reply = std::move(reply)]() mutable {
    answer_here(client, std::move(reply), closes);
  });
}

void answer_here(const DeferredReply& client, WriteReply reply, bool closes) {
  Worker& worker = *client.worker;
  const Worker::Inside inside(worker);
  Connection* connection = worker.find(client.id);
  if (connection == nullptr || connection->is_closing()) return;
  ClientSession& session = connection->session();
  if (session.deferrals != client.number) return;
  if (closes) session.close_after_reply = true;
  worker.dispatcher().message_delivery().bring_messages(session);
  resp::Output text;
  resp::ReplyWriter writer(text, session.protocol);
  reply(writer);
  resp::Output whole;
  if (client.part != 0) {
    dispatch::ClientState* state = dispatch::find_state(session);
    if (state == nullptr ||
        !dispatch::Transactions::fill_part(*state, client.part, text.text(), whole))
      return;
  }
  const resp::Output& sent = client.part != 0 || client.silent ? whole : text;
  if (dispatch::pass_reply(session, sent.text(), connection->output())) connection->release();
}

Result<Duration> parse_wait_ms(Bytes word) {
  constexpr std::int64_t kMax = std::int64_t{1} << 42;
  const auto timeout_ms = parse_int(word);
  if (!timeout_ms || *timeout_ms > kMax) return fail("timeout is not an integer or out of range");
  if (*timeout_ms < 0) return fail("timeout is negative");
  return std::chrono::milliseconds(*timeout_ms);
}

void answer_error(const DeferredReply& client, std::string line, bool closes) {
  answer(client, [line = std::move(line)](resp::ReplyWriter& reply) { reply.error(line); }, closes);
}

}  // namespace banyan::node
