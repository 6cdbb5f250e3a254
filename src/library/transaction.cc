// Transactions that watch keys. Each has a connection of its own from WATCH to EXEC.
//
// An *attempt* runs from WATCH to EXEC. It is repeated after a *conflict*, in which a watched key
// has changed, and after an *interruption*, in which the server cannot serve the keys at present.
#include "library/transaction.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <thread>

#include "client/refusal.h"
#include "library/batch.h"
#include "library/cache.h"
#include "library/core.h"
#include "library/words.h"

namespace banyan::v1::detail {

using library::Cache;
using library::Engine;

namespace {

constexpr int kConflictsWithoutPause = 8;
constexpr banyan::Duration kConflictPauseMax = 8ms;
constexpr banyan::Duration kInterruptionPauseStep = 5ms, kInterruptionPauseMax = 100ms;

// The client of this thread's innermost transaction. It is compared, and never dereferenced.
thread_local const Core* transacting = nullptr;

}  // namespace

class Session {
 public:
  explicit Session(Core& core)
      : core_(core),
        engine_(core.engine()),
        options_(core.options({})),
        outer_(std::exchange(transacting, &core)) {}
  ~Session() {
    transacting = outer_;
    close(false);
  }
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // If this fails, the following calls report the same error.
  std::optional<Error> begin_attempt(const Words& keys) {
    do {
      close(false);
      error_ = is_interrupted_ || conflicts_ > 0 ? wait_for_retry() : std::nullopt;
      is_interrupted_ = false;
      place_ = watched_ = client::kAnywhere;
      if (!error_ && keys.size() > 0) watch(keys);
    } while (is_interrupted_);
    return error_;
  }

  bool is_interrupted() const { return is_interrupted_; }

  Outcome call(const Line& line) {
    if (engine_.is_inherited()) return library::inherited_outcome();
    if (error_) return {{}, nullptr, error_};
    const library::LineWords words(line);
    Outcome outcome = check_and_send(words.all());
    if (Cache* const cache = core_.find_cache())
      cache->on_command(words.all(), Cache::answered(outcome));
    if (!outcome.error) return outcome;
    const client::CommandFacts* const facts = client::find_command(words.all());
    is_interrupted_ = is_retryable(*outcome.error, facts != nullptr && client::runs_script(*facts));
    // The attempt must not commit, even if the caller catches the error.
    if (is_interrupted_ || (facts != nullptr && facts->name == "watch")) error_ = outcome.error;
    return outcome;
  }

  Outcome commit(Batch& batch) {
    if (engine_.is_inherited()) return library::inherited_outcome();
    reply_ = Node();
    if (!error_) error_ = execute(batch);
    if (error_ && !is_interrupted_) return {{}, nullptr, error_};
    close(!error_ && batch.size() > 0);
    return {{}, &reply_, {}};
  }

 private:
  void watch(const Words& keys) {
    const Line line{{"WATCH"}, keys, none_};
    const library::LineWords words(line);
    if (!find_place(words.all())) {
      error_ = Error(Code::misuse, "the watched keys must be in one slot; give them the same {tag}",
                     false);
      return;
    }
    error_ = send(words.all()).error;
    if (!error_) return;
    if (error_->code() == Code::broken || error_->code() == Code::refused) {
      // An ordinary read waits for a failover, and fails if no other server can take over.
      const std::array<banyan::Bytes, 2> exists = {"EXISTS", words.all()[1]};
      is_interrupted_ = !library::run_and_wait(engine_, exists, options_).error;
    } else {
      is_interrupted_ = is_retryable(*error_, false);
    }
    error_ = Error(error_->code(), error_->what(), false);  // at most WATCH has run
  }

  // Leaves `reply_` nil unless the transaction is complete.
  std::optional<Error> execute(Batch& batch) {
    if (batch.size() > 0) {
      {
        const Engine::Lock lock = engine_.enter();
        client::Place place = watched_;
        if (auto wrong = batch.join_places(engine_.router(), place)) return wrong;
        if (auto wrong = go_to(place)) return wrong;
        open();
      }
      switch (batch.commit(engine_, options_, id_)) {
        case Batch::Committed::no:
          ++conflicts_;
          return std::nullopt;
        case Batch::Committed::again:
          is_interrupted_ = is_retryable(batch.refusal(), false);
          if (is_interrupted_) learn_route(batch);
          return batch.refusal();
        case Batch::Committed::yes:
          break;
      }
      if (Cache* const cache = core_.find_cache()) cache->on_batch(batch);
      // If the transaction did not run, all commands have the same error, so the first is returned.
      if (const Found first = batch.find(0); first.error != nullptr) return *first.error;
    }
    reply_.kind = Kind::boolean;
    reply_.integer = batch.size() == 0 ? 0 : 1;
    return std::nullopt;
  }

  // The router does not see a redirection inside MULTI, and there may be no WATCH to repeat it.
  void learn_route(const Batch& batch) {
    if (batch.refusal().prefix() != "MOVED") return;
    const std::string key = batch.first_key();
    library::run_and_wait(engine_, std::array<banyan::Bytes, 2>{"EXISTS", key}, options_);
  }

  // Whether another server, or the same one later, can run the command.
  bool is_retryable(const Error& error, bool is_of_script) {
    if (error.code() != Code::server) return false;
    const Engine::Lock lock = engine_.enter();
    const client::Router& router = engine_.router();
    if (router.is_plain() && (error.prefix() == "READONLY" || error.prefix() == "BEHIND"))
      return false;
    return client::is_refusal(error.what(), router.deployment().has_slots(), is_of_script);
  }

  // Returns an error if there may be no further attempt.
  std::optional<Error> wait_for_retry() {
    const Instant now = engine_.loop().precise_now();
    if (!deadline_) deadline_ = now + options_.timeout;
    if (now >= *deadline_ || conflicts_ >= core_.settings().transaction_attempts) {
      const std::string reason =
          is_interrupted_ ? fmt::format("no server could accept it within {} ms; {}",
                                        options_.timeout / 1ms, error_->what())
                          : fmt::format("a watched key changed in each of {} attempts", conflicts_);
      return Error(Code::timeout, "the transaction was not run: " + reason, false);
    }
    std::this_thread::sleep_for(std::min(next_pause(), *deadline_ - now));
    return std::nullopt;
  }

  banyan::Duration next_pause() {
    if (is_interrupted_)
      return std::min(interruptions_++ * kInterruptionPauseStep, kInterruptionPauseMax);
    if (conflicts_ <= kConflictsWithoutPause) return 0us;
    // Random pauses keep the same client from losing every time.
    return banyan::Duration(Rng(library::draw_seed()).between(0, kConflictPauseMax.count()));
  }

  Outcome check_and_send(std::span<const banyan::Bytes> words) {
    {
      const Engine::Lock lock = engine_.enter();
      client::Place place = client::kAnywhere;
      auto wrong = join_place(engine_.router(), words, place, true);
      if (!wrong) wrong = go_to(place);
      if (wrong) return {{}, nullptr, wrong};
    }
    return send(words);
  }

  bool find_place(std::span<const banyan::Bytes> words) {
    const Engine::Lock lock = engine_.enter();
    const auto place = client::find_place(engine_.router(), *client::find_command(words), words);
    if (place) place_ = watched_ = *place;
    return place.has_value();
  }

  // Checks that all commands of the session have their keys on one server. The caller holds the
  // lock.
  std::optional<Error> go_to(client::Place place) {
    if (place_ == client::kAnywhere) place_ = place;
    if (place == place_ || place == client::kAnywhere) return std::nullopt;
    const client::Group* const here = engine_.router().find_group(place_);
    const client::Group* const there = engine_.router().find_group(place);
    if (here == there || here == nullptr || there == nullptr) return std::nullopt;
    return Error(Code::misuse,
                 "the keys of a transaction must be on one server; give them the same {tag}",
                 false);
  }

  Outcome send(std::span<const banyan::Bytes> words) {
    library::Call call(engine_);
    Engine::Lock lock = engine_.enter();
    open();
    client::Command command = client::make_command(engine_.router(), words, options_);
    command.session = id_;
    engine_.router().start(std::move(command), call);
    engine_.await(call, lock);
    return call.outcome();
  }

  // Opens the session at the place of the keys, or reopens it once that place is known. A session
  // that has watched a key is already at the right place, and stays open.
  void open() {
    if (id_ != client::SessionId::none && opened_at_ == place_) return;
    engine_.router().close_session(id_, true);
    id_ = engine_.router().open_session(place_);
    opened_at_ = place_;
  }

  void close(bool is_clean) {
    if (id_ == client::SessionId::none || engine_.is_inherited()) return;
    const Engine::Lock lock = engine_.enter();
    engine_.router().close_session(std::exchange(id_, client::SessionId::none), is_clean);
  }

  Core& core_;
  Engine& engine_;
  const client::CallOptions options_;
  const Core* const outer_;
  const Words none_;
  client::Place place_ = client::kAnywhere, opened_at_ = client::kAnywhere;
  client::Place watched_ = client::kAnywhere;  // where the queued commands have to be
  client::SessionId id_ = client::SessionId::none;
  std::optional<Error> error_;   // why this attempt cannot commit
  bool is_interrupted_ = false;  // `error_` allows another attempt
  std::int64_t conflicts_ = 0, interruptions_ = 0;
  std::optional<Instant> deadline_;  // set when the first attempt fails
  Node reply_;
};

std::shared_ptr<Session> open_session(Core& core, const Words& watched) {
  auto session = std::make_shared<Session>(core);
  session->begin_attempt(watched);
  return session;
}
std::optional<Error> begin_attempt(Session& session, const Words& watched) {
  return session.begin_attempt(watched);
}
bool is_interrupted(const Session& session) { return session.is_interrupted(); }
bool is_in_transaction(const Core& core) { return transacting == &core; }
Outcome call(Session& session, const Line& line) { return session.call(line); }
Outcome commit(Session& session, Batch& batch) { return session.commit(batch); }

}  // namespace banyan::v1::detail
