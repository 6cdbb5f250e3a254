#include "programs/proxy/core/transaction_state.h"

#include <utility>

#include "base/check.h"

namespace banyan::proxy {

namespace {

class UnwatchCall final : public client::Answer {
 public:
  UnwatchCall(client::Router& router, client::SessionId watch) : router_(router), watch_(watch) {}

  void on_reply(Bytes reply) override { end(reply.starts_with('+')); }
  void on_failure(const client::Failure&) override { end(false); }

 private:
  void end(bool is_clean) {
    const std::unique_ptr<UnwatchCall> self(this);
    router_.close_session(watch_, is_clean);
  }

  client::Router& router_;
  const client::SessionId watch_;
};

}  // namespace

void TransactionState::begin_multi(bool may_split) {
  CHECK(!is_in_multi());
  queued_ = std::make_unique<Transaction>(may_split && is_idle());
}

Transaction& TransactionState::queued() {
  CHECK(is_in_multi());
  return *queued_;
}

client::Place TransactionState::watch_place() const {
  CHECK(is_watching());
  return watch_place_;
}

client::SessionId TransactionState::begin_watch(client::Router& router, client::Place place) {
  CHECK(!is_in_multi() && !is_watch_unconfirmed_);
  if (!is_watching()) {
    watch_place_ = place;
    watch_ = router.open_session(place);
  }
  CHECK(place == watch_place_);
  is_watch_unconfirmed_ = true;
  return watch_;
}

client::SessionId TransactionState::reopen_watch(client::Router& router) {
  CHECK(is_watching() && is_watch_unconfirmed_);
  router.close_session(watch_, true);
  watch_ = router.open_session(watch_place_);
  return watch_;
}

void TransactionState::confirm_watch() {
  CHECK(is_watching() && is_watch_unconfirmed_);
  is_watch_unconfirmed_ = false;
}

client::SessionId TransactionState::take_watch() {
  CHECK(!is_watch_unconfirmed_);
  return std::exchange(watch_, client::SessionId::none);
}

void TransactionState::forget_watch(client::Router& router) {
  has_lost_watch_ = false;
  if (!is_watching()) return;
  const client::SessionId watch = take_watch();
  router.start({.bytes = "*1\r\n$7\r\nUNWATCH\r\n",
                .place = watch_place_,
                .may_write = false,
                .session = watch},
               *new UnwatchCall(router, watch));
}

void TransactionState::close_watch(client::Router& router) {
  if (is_watching()) router.close_session(take_watch(), false);
}

void TransactionState::lose_watch(client::Router& router) {
  CHECK(is_watching());
  close_watch(router);
  has_lost_watch_ = true;
}

}  // namespace banyan::proxy
