// What a session does besides where requests are timed, limits or rights are set, or hot keys kept.
#include <utility>

#include "programs/proxy/core/transaction.h"
#include "programs/proxy/core/worker.h"

namespace banyan::proxy {

bool Session::admit(const Request& request) {
  if (std::exchange(is_admitted_, false) || !is_logged_in_) return true;
  const std::string refusal =
      guard_->check(request.words, request.facts, request.raw.size(), worker_.loop().now());
  if (refusal.empty()) return true;
  if (transaction_ != nullptr) transaction_->refuse();
  reply_error(refusal);
  return false;
}

void Session::watch(PendingReply& reply, const Request& request) {
  if (reply.watched == nullptr) reply.watched = std::make_unique<Watched>();
  reply.is_watched = true;
  if (Timing* const timing = worker_.timing())
    reply.watched->timed = timing->begin(request.words, request.raw);
  if (guard_ != nullptr) reply.watched->payer = guard_->payer();
}

// False: the client must not have it.
bool Session::look_at(PendingReply& reply, Bytes bytes) {
  Watched none;
  Watched& watched = reply.watched == nullptr ? none : *reply.watched;
  if (watched.timed.turn != nullptr)
    worker_.timing()->on_reply(std::move(watched.timed), facts_, pool_.counters.usage);
  return guard_ == nullptr ||
         guard_->allows_reply(bytes.size(), watched.payer, worker_.loop().now());
}

// Nothing that is older than the client's own writes, or than its WATCH.
bool Session::answer_from_memory(const Request& request) {
  if (writes_ > 0 || is_watching()) return false;
  const Bytes reply = backend_->hot->find(request.words, written_at_);
  if (reply.empty()) return false;
  settle(begin_call(request, request.raw.size()), reply);
  return true;
}

}  // namespace banyan::proxy
