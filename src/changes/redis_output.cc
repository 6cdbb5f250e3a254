#include "changes/redis_output.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/check.h"

namespace banyan::changes {
namespace {

using resp::Value;

constexpr Duration kWatchPeriod = 1s;
constexpr Duration kRivalPause = 3s;  // without a write, after which another relay counts as gone
// A batch that takes longer is not lost: the next look finds out whether it has run.
constexpr Duration kTimeoutMin = 5s;
constexpr std::size_t kBytesPerSecondMin = 50'000;

}  // namespace

RedisOutput::RedisOutput(Env& env, OutputOwner& owner, Settings settings)
    : loop_(env.main_loop()),
      owner_(owner),
      settings_(std::move(settings)),
      key_(std::string(kProgressPrefix) + settings_.name),
      token_(random_hex(env, 12)),
      router_(loop_, settings_.target, random_seed(env)),
      line_(router_),
      search_(loop_, router_, owner, {home(), key_}) {}

void RedisOutput::start(Found found) {
  found_ = std::move(found);
  look();
}

// ---- What is added.

void RedisOutput::begin_snapshot(const Part& part, Bytes history) {
  new_histories_.emplace_back(history);
  if (!settings_.empties_target) return;
  // The other relays of a cluster have other slots, but those of a whole cluster may have any key.
  if (!part.slots.empty()) return doubts_.push_back({part, part.shard.empty()});
  is_clearing_due_ = true;
}

// Not before the snapshot has turned out to be readable.
void RedisOutput::clear_if_due() {
  if (!std::exchange(is_clearing_due_, false)) return;
  batch_ = RedisBatch(Expiring::none, may_probe_);
  flushes_ = true;
}

void RedisOutput::add_key(Bytes, std::int64_t database, const persist::RdbKey& key, int version) {
  clear_if_due();
  batch_.add_key(database, key, version);
}

void RedisOutput::add_function(Bytes code) {
  clear_if_due();
  batch_.add_own(home(), {"FUNCTION", "LOAD", "REPLACE", code});
}

void RedisOutput::add(Bytes, const Change& change) {
  for (const Command& command : change.commands) {
    if (equals_ignoring_case(command.words[0], "swapdb")) batch_.add_own(home(), {"DEL", key_});
    batch_.add_change(command);
  }
}

void RedisOutput::doubt(const Part& part, bool is_certain) {
  if (is_certain || settings_.empties_target)
    doubts_.push_back({part, is_certain || part.shard.empty()});
}

bool RedisOutput::may_doubt() const {
  return batch_.has_checks() || !doubts_.empty() || search_.is_busy();
}

// ---- Sending.

void RedisOutput::send(Progress progress, bool, Done done) {
  CHECK(has_place_ && !leaving_);  // The batch that is on its way would be lost.
  progress.expiring = batch_.expiring();
  progress.writer = fmt::format("{}.{}", token_, ++batches_);
  const bool flushes = std::exchange(flushes_, false);
  leaving_ = {.batch = std::exchange(batch_, RedisBatch(batch_.expiring(), may_probe_)),
              .record = to_text(progress),
              .doubts = std::exchange(doubts_, {}),
              .is_ready = !flushes,
              .done = std::move(done)};
  leaving_->batch.add_own(home(), {"SET", key_, leaving_->record});
  if (!flushes) return go_on();
  search_.find_others([this](bool is_alone) {
    leaving_->flushes = is_alone;
    leaving_->is_ready = true;
    go_on();
  });
}

void RedisOutput::go_on() {
  if (line_.is_busy() || !is_watching_) return;  // a look is under way or due
  loop_.cancel(timer_);
  if (!leaving_ || !leaving_->is_ready) {
    timer_ = loop_.call_after(kWatchPeriod, [this] { look(); });
    return;
  }
  Questions questions;
  if (!new_histories_.empty()) {
    checked_histories_ = new_histories_.size();
    return ask(questions.add({"INFO", "replication"}), &RedisOutput::on_identified);
  }
  // If a SELECT failed inside the transaction, the commands behind it would run in another
  // database.
  if (const std::int64_t last = leaving_->batch.last_database(); last > last_database_) {
    questions.add({"SELECT", std::to_string(last)}).add({"SELECT", std::to_string(home())});
    return ask(std::move(questions), &RedisOutput::on_selected);
  }
  questions.add({"MULTI"});
  if (leaving_->flushes) questions.add({"FLUSHALL"});
  questions.bytes += leaving_->batch.commands().bytes;
  questions.count += leaving_->batch.commands().count;
  questions.add({"EXEC"}).add({"WATCH", key_}).add({"GET", key_});
  ask(std::move(questions), &RedisOutput::on_sent);
}

void RedisOutput::ask(Questions questions, void (RedisOutput::*take)(const Replies&)) {
  const auto transfer = std::chrono::seconds(questions.bytes.size() / kBytesPerSecondMin);
  line_.ask({.session = session_, .timeout = kTimeoutMin + transfer}, std::move(questions),
            [this, take](const Result<Replies>& replies) {
              replies ? (this->*take)(*replies) : try_again(Error(replies.error()).in("target"));
            });
  router_.flush();
}

void RedisOutput::try_again(const Error& error) {
  is_watching_ = false;
  timer_ = loop_.call_after(kRetryPause, [this] { look(); });
  owner_.on_trouble(error);
}

// A target that forbids INFO cannot be recognised.
void RedisOutput::on_identified(const Replies& replies) {
  for (const std::string& history : new_histories_)
    if (!history.empty() && position_in(replies.front().text).replid == history)
      return owner_.on_hopeless(
          {Errc::err,
           "the target is the source itself, or its primary, so every change would be "
           "applied to it again and again"});
  new_histories_.erase(new_histories_.begin(),
                       new_histories_.begin() + static_cast<std::ptrdiff_t>(checked_histories_));
  go_on();
}

void RedisOutput::on_selected(const Replies& replies) {
  const std::int64_t last = leaving_->batch.last_database();
  if (replies.front().is_error())
    return try_again(
        {Errc::err, fmt::format("the target refuses database {}: {}", last, replies.front().text)});
  last_database_ = last;
  go_on();
}

void RedisOutput::on_sent(const Replies& replies) {
  // The first error says why a transaction was refused, the last only that it was.
  if (const auto error = std::ranges::find_if(replies, &Value::is_error); error != replies.end())
    return try_again({Errc::err, "the target refuses: " + error->text});
  const Value& results = replies[replies.size() - 3];
  const std::size_t skipped = leaving_->flushes ? 1 : 0;
  if (replies.back().text == leaving_->record) {
    const bool is_whole = results.items.size() == skipped + leaving_->batch.commands().count;
    return on_delivered(is_whole ? std::span(results.items).subspan(skipped)
                                 : std::span<const Value>());
  }
  // Something has touched the key and left it as it was, as the reload of a server's data does.
  if (results.is_null() && replies.back().text == record_) return go_on();
  on_foreign(replies.back().text);
}

void RedisOutput::on_delivered(std::span<const Value> results) {
  Leaving left = *std::exchange(leaving_, std::nullopt);
  record_ = std::move(left.record);
  RedisBatch::Findings findings;
  left.batch.check(results, findings);
  batch_.follow(findings);
  for (const Key& key : findings.unsure) owner_.on_unsure(view_of(key));
  if (!findings.failure.empty())
    owner_.on_notice("a command failed on the target, so its keys are copied again: " +
                     findings.failure);
  if (!findings.difference.empty())
    owner_.on_difference("a command failed, so the target differs from the source: " +
                         findings.difference);
  for (Doubt& doubt : left.doubts) search_.find_keys(std::move(doubt.part), doubt.is_forced);
  go_on();
  owner_.on_recovered();
  left.done(!search_.is_busy());
}

// ---- What the key holds.

// After a failure, on a new connection: what is still on its way on the old one must not run behind
// what follows.
void RedisOutput::look() {
  Questions questions;
  if (!std::exchange(is_watching_, true)) {
    if (session_ != client::SessionId::none) router_.close_session(session_, false);
    last_database_ = home();
    session_ = router_.open_session(router_.all_places().front());
  }
  if (!has_place_) questions.add({"EXISTS", key_}).add({"HEXISTS", key_, ""});
  questions.add({"WATCH", key_}).add({"GET", key_});
  ask(std::move(questions), &RedisOutput::on_looked);
}

void RedisOutput::on_looked(const Replies& replies) {
  const auto own = std::span(replies).last(2);
  if (const auto error = std::ranges::find_if(own, &Value::is_error); error != own.end())
    return try_again({Errc::err, "the target refuses: " + error->text});
  const std::string& record = replies.back().text;
  if (!has_place_) {
    may_probe_ = std::ranges::none_of(std::span(replies).last(4), is_forbidden);
    return on_first_look(record);
  }
  if (leaving_ && record == leaving_->record) return on_delivered({});
  if (record != record_) return on_foreign(record);
  if (!leaving_) owner_.on_recovered();
  go_on();
}

void RedisOutput::on_first_look(const std::string& record) {
  if (settings_.permit && record != *settings_.permit) return on_foreign(record);
  const bool has_changed = std::exchange(record_, record) != record;
  if (rival_until_ != Instant{} && has_changed) rival_until_ = loop_.now() + kRivalPause;
  if (loop_.now() < rival_until_) return go_on();
  rival_until_ = {};
  has_place_ = true;
  const Progress progress = parse_progress(record).value_or(Progress{});
  // A record that does not say what can expire may be of any data.
  const Expiring unknown = progress.shards.empty() ? Expiring::none : Expiring::keys;
  batch_ = RedisBatch(progress.expiring.value_or(unknown), may_probe_);
  go_on();
  owner_.on_recovered();
  if (!may_probe_)
    owner_.on_notice(
        "the target does not allow EXISTS and HEXISTS, so a key that expires there before its "
        "renewal arrives is lost");
  found_(progress);
}

void RedisOutput::on_foreign(const std::string& record) {
  if (settings_.permit)
    return owner_.on_hopeless(
        {Errc::err, record.empty() ? "the target was flushed" : "another copy has begun"});
  const bool is_rival = !record.empty() && !record.contains(token_);
  has_place_ = flushes_ = is_clearing_due_ = false;
  batch_ = RedisBatch();
  doubts_.clear();
  leaving_.reset();
  search_.cancel();
  record_ = record;
  owner_.on_displaced();
  if (is_rival) {
    rival_until_ = loop_.now() + kRivalPause;
    owner_.on_trouble({Errc::err, fmt::format("another relay has written {} on the target; this "
                                              "one waits until that has stopped",
                                              key_)});
  } else {
    owner_.on_notice("the target has lost data that it had received");
  }
  on_first_look(record);
}

}  // namespace banyan::changes
