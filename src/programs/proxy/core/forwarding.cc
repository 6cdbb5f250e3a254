#include "programs/proxy/core/forwarding.h"

#include <algorithm>

#include "programs/proxy/links/any_server.h"

namespace banyan::proxy {
namespace {

// A hot value must not be older than the client's own writes, or than its WATCH.
bool answer_from_memory(Client& client, HotValues& hot, const Request& request) {
  ReplyQueue& replies = client.replies();
  if (replies.has_pending_writes() || client.transaction().is_watching()) return false;
  const Bytes reply = hot.find(request.words, replies.written_at());
  if (reply.empty()) return false;
  replies.settle(begin_server_call(client, request, request.raw.size()), reply);
  return true;
}

void gather_read(Client& client, const Request& request) {
  PendingReply& reply = begin_server_call(client, request, request.raw.size());
  client.replies().hold_up_later_requests();
  client.worker().merged_reads().gather(client.login().router(), request,
                                        call_options(client, request), reply);
}

// Passes a reply on to a pinned client, with the keys named as that client knows them.
class RenamedReply final : public client::Answer {
 public:
  RenamedReply(PendingReply& pending, const KeyPrefix& prefix, KeyNames names)
      : pending_(pending), prefix_(prefix), names_(names) {}

  void on_reply(Bytes reply) override {
    const std::unique_ptr<RenamedReply> self(this);
    pending_.on_reply(prefix_.remove_from(reply, names_));
  }
  void on_failure(const client::Failure& failure) override {
    const std::unique_ptr<RenamedReply> self(this);
    pending_.on_failure(failure);
  }

 private:
  PendingReply& pending_;
  const KeyPrefix& prefix_;
  const KeyNames names_;
};

}  // namespace

void forward(Client& client, const Request& request) {
  Backend& backend = client.login().backend();
  if (backend.hot != nullptr && answer_from_memory(client, *backend.hot, request)) return;
  // The reads of a pipeline are not merged, because the requests after them would have to wait.
  if (request.is_last && client.replies().is_empty() && MergedReads::accepts(request))
    return gather_read(client, request);
  PendingReply& reply = begin_server_call(client, request, request.raw.size());
  follow_write(client, reply, request.facts);
  if (suits_any_server(request.facts) && is_ring(backend.router)) [[unlikely]]
    return ask_any_server(
        client.worker().loop(), backend.router,
        make_command(backend.router, request.facts, request.words, call_options(client, request)),
        reply);
  client::Answer* answer = &reply;
  if (backend.prefix != nullptr) [[unlikely]] {
    if (const KeyNames names = find_key_names(request.facts); names != KeyNames::none)
      answer = new RenamedReply(reply, *backend.prefix, names);
  }
  client::run_command(backend.router, request.facts, request.words, call_options(client, request),
                      *answer);
}

void forward_to_one_place(Client& client, const Request& request) {
  client::Router& router = client.login().router();
  PendingReply& reply = begin_server_call(client, request, request.raw.size());
  follow_write(client, reply, request.facts);
  router.start(make_command(router, request.facts, request.words, call_options(client, request)),
               reply);
}

Duration request_timeout(const Login& login) {
  const Duration timeout = login.pool().pool().timeout;
  return timeout > 0us ? timeout : kForever;
}

client::CallOptions call_options(Client& client, const Request& request) {
  const Login& login = client.login();
  const ReplyQueue& replies = client.replies();
  const Pool& pool = login.pool().pool();
  const bool is_reader = pool.readers.empty() || std::ranges::count(pool.readers, login.user()) > 0;
  // A replica may lack a change from before the WATCH, which EXEC would then overwrite.
  const bool may_use_replica =
      pool.reads != client::ReadFrom::primary && is_reader && !client.transaction().is_watching();
  return {.timeout = request_timeout(login),
          .from = may_use_replica ? pool.reads : client::ReadFrom::primary,
          .as_of = !pool.reads_own_writes         ? Instant()
                   : replies.has_pending_writes() ? Instant::max()
                                                  : replies.written_at(),
          .write_began = replies.write_began(),
          .caching = client.tracking().caching(),
          .sender = client.id(),
          .is_alone = needs_own_connection(client, request.raw.size()),
          .encoded = request.raw};
}

PendingReply& begin_server_call(Client& client, const Request& request, std::size_t request_bytes) {
  WorkerContext& worker = client.worker();
  if (worker.hot_keys().is_due()) [[unlikely]] {
    worker.hot_keys().sample(request.words, worker.loop().now());
    if (const auto& hot = client.login().backend().hot) hot->want(request.words);
  }
  return client.replies().begin_observed(request, request_bytes);
}

void follow_write(Client& client, PendingReply& reply, const client::CommandFacts* facts) {
  reply.may_write = client::may_write(facts);
  if (reply.may_write) client.replies().note_write_began(client.worker().loop().now());
  const Pool& pool = client.login().pool().pool();
  // This also applies while the client's backend has no hot values, because the client may return
  // to one that has them.
  const bool follows = pool.reads_own_writes || pool.hot.keys > 0;
  if (follows && (facts == nullptr || !facts->is_readonly)) [[unlikely]]
    client.replies().mark_as_write(reply);
}

}  // namespace banyan::proxy
