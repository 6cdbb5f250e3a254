// Implements banyan/calls.h: the calls, futures and pipelines of a Core.
#include "library/batch.h"
#include "library/cache.h"
#include "library/core.h"
#include "library/transaction.h"
#include "library/words.h"

namespace banyan::v1::detail {

using library::Cache;
using library::Engine;

// A call that may outlive the thread that started it.
class Pending final : public library::Call {
 public:
  Pending(std::shared_ptr<Core> core, Engine& engine) : Call(engine), core_(std::move(core)) {}

  void on_reply(Bytes replies) override {
    notify_cache(Cache::Answered::yes);
    Call::on_reply(replies);
    end();
  }
  void on_failure(const client::Failure& failure) override {
    notify_cache(Cache::Answered::no);
    Call::on_failure(failure);
    end();
  }

  // Call this under the lock, before the command is started.
  void note_command(std::span<const Bytes> words) {
    is_write_ = !Cache::is_read(words);
    if (is_write_ && core_->find_cache() != nullptr) words_.assign(words.begin(), words.end());
    notify_cache(Cache::Answered::no);
  }

  client::Router::Ticket ticket;
  std::shared_ptr<Pending> self;  // keeps the object alive while the Router refers to it
  std::function<void()> then;
  bool is_cancelled = false;

 private:
  void notify_cache(Cache::Answered answered) {
    if (Cache* const cache = core_->find_cache(); cache != nullptr && is_write_)
      cache->on_write(std::vector<Bytes>(words_.begin(), words_.end()), answered);
  }

  void end() {
    const std::shared_ptr<Pending> kept = std::move(self);
    engine_.end_unattended();
    if (then == nullptr) return;
    engine_.end_background();
    // `then` must not run inside the Router's callback or under the lock.
    engine_.call_back([kept, then = std::exchange(then, nullptr)] { then(); });
  }

  const std::shared_ptr<Core> core_;
  bool is_write_ = false;
  // The words of a write; empty if there was no cache when it began.
  std::vector<std::string> words_;
};

Outcome call(Core& core, const Line& line, const How& how) {
  if ((how.is_cached || how.from != ReadFrom::primary) && is_in_transaction(core))
    return call(core, line, {.within = how.within});
  const library::LineWords words(line);
  if (how.is_cached) return core.cache().read(words.all(), core.options(how));
  Outcome outcome = library::run_and_wait(core.engine(), words.all(), core.options(how));
  if (Cache* const cache = core.find_cache())
    cache->on_command(words.all(), Cache::answered(outcome));
  return outcome;
}

std::shared_ptr<Pending> start(Core& core, const Line& line, const How& how) {
  const library::LineWords words(line);
  Engine& engine = core.engine();
  auto pending = std::make_shared<Pending>(core.shared_from_this(), engine);
  const Engine::Lock lock = engine.enter();
  pending->self = pending;
  pending->note_command(words.all());
  engine.begin_unattended();
  pending->ticket = client::run_command(engine.router(), words.all(), core.options(how), *pending);
  engine.flush();
  return pending;
}

Outcome wait(Pending& pending) {
  if (Engine& engine = pending.engine(); !engine.is_inherited()) {
    Engine::Lock lock = engine.enter();
    engine.await(pending, lock);
  }
  if (!pending.is_done) return library::inherited_outcome();
  if (pending.is_cancelled)
    return {{}, nullptr, Error(Code::closed, "the call was cancelled", true)};
  return pending.outcome();
}

bool is_ready(const Pending& pending) {
  auto& call = const_cast<Pending&>(pending);
  if (call.engine().is_inherited()) return true;
  const Engine::Lock lock = call.engine().enter();
  return pending.is_done;
}

void cancel(Pending& pending) {
  Engine& engine = pending.engine();
  if (engine.is_inherited()) return;
  const Engine::Lock lock = engine.enter();
  if (pending.is_done || pending.ticket.request == nullptr) return;
  engine.router().cancel(pending.ticket);
  pending.is_cancelled = true;
  pending.on_failure({Errc::closed, true});
}

void notify(const std::shared_ptr<Pending>& pending, std::function<void()> then) {
  Engine& engine = pending->engine();
  if (!engine.is_inherited()) {
    const Engine::Lock lock = engine.enter();
    if (!pending->is_done) {
      pending->then = std::move(then);
      engine.begin_background();
      return;
    }
  }
  then();
}

std::shared_ptr<Batch> make_batch() { return std::make_shared<Batch>(); }
std::size_t add(Batch& batch, const Line& line) { return batch.add(line); }
Found find_reply(const Batch& batch, std::size_t number) { return batch.find(number); }
Outcome outcome_of(const Batch& batch, std::size_t number) { return batch.outcome_of(number); }

void run(Core& core, Batch& batch, bool is_atomic, const How& how) {
  if (is_atomic)
    batch.run_atomic(core.engine(), core.options(how));
  else
    batch.run(core.engine(), core.options(how));
  if (Cache* const cache = core.find_cache()) cache->on_batch(batch);
}

}  // namespace banyan::v1::detail
