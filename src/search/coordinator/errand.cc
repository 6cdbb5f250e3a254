#include "search/coordinator/errand.h"

namespace banyan::search {

void Errand::go_on(Coordinator::Next next) {
  turn_ = nullptr;
  switch (next) {
    case Coordinator::Next::round:
      return begin_round();
    case Coordinator::Next::round_after_pause:
      return (void)loop_.call_after(Coordinator::kPause, [this, self = shared_from_this()] {
        within_owner([this] { begin_round(); });
      });
    case Coordinator::Next::work:
      return loop_.post([this, self = shared_from_this()] {
        within_owner([this] { go_on(coordinator_.work(loop_.now())); });
      });
    case Coordinator::Next::answer:
      return answer(coordinator_);
  }
}

void Errand::begin_round() {
  if (turns_ != nullptr) turn_ = turns_->try_take();
  if (turns_ == nullptr || turn_ != nullptr) return ask_shards();
  turns_->wait(coordinator_.patience(loop_.now()),
               [this, self = shared_from_this()](Turns::Turn turn) {
                 turn_ = std::move(turn);
                 within_owner([this] {
                   turn_ != nullptr ? ask_shards() : go_on(coordinator_.give_up(Turns::kRefusal));
                 });
               });
}

void Errand::ask_shards() {
  const std::vector<Coordinator::Ask> asks = coordinator_.begin_round(find_layout());
  awaited_ = asks.size();
  if (asks.empty()) return go_on(coordinator_.end_round(loop_.now()));
  for (const Coordinator::Ask& ask : asks)
    send(ask.shard, ask.words, coordinator_.patience(loop_.now()),
         [self = shared_from_this(), shard = ask.shard](const Result<resp::Value>& reply) {
           self->on_reply(shard, reply);
         });
}

void Errand::on_reply(std::size_t shard, const Result<resp::Value>& reply) {
  coordinator_.on_reply(shard, reply);
  if (--awaited_ == 0) within_owner([this] { go_on(coordinator_.end_round(loop_.now())); });
}

}  // namespace banyan::search
