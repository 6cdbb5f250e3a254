#include "changes/redis_output.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>

#include "base/check.h"
#include "resp/index_writes.h"

namespace banyan::changes {
namespace {

using resp::Value;

constexpr Duration kWatchPeriod = 1s;
// Another relay counts as stopped if it has not written for this long.
constexpr Duration kRivalPause = 3s;
// A batch that times out is not lost, because the next poll finds out whether it has run.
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
      search_(loop_, router_, owner, {home(), key_}),
      stray_search_(loop_, router_, owner, {home(), key_}),
      indexes_(owner, home()) {}

void RedisOutput::start(Found found) {
  found_ = std::move(found);
  poll();
}

// ---- Adding changes.

void RedisOutput::begin_snapshot(const Part& part, Bytes history) {
  new_histories_.emplace_back(history);
  indexes_.forget();
  const bool is_first = filled_by_ && filled_by_->insert(part.shard).second;
  if (!settings_.empties_target) return is_first ? void() : find_strays(part);
  // If each shard of a cluster has its own relay, the others write other slots. A relay of a whole
  // cluster cannot assume that, because the other relays of its target may write any key.
  if (!part.slots.empty()) return doubts_.push_back({part, part.shard.empty()});
  is_clearing_due_ = true;
}

// The target of a slot move has no keys in the slots that are copied.
void RedisOutput::find_strays(Part part) {
  if (!settings_.permit) stray_search_.find_strays(std::move(part));
}

// The target is flushed only after the snapshot has proved to be readable.
void RedisOutput::clear_if_due() {
  if (!std::exchange(is_clearing_due_, false)) return;
  batch_ = RedisBatch(Expiring::none, may_probe_);
  (void)indexes_.take_defined();
  has_flush_of_source_ = false;
  flushes_ = true;
}

void RedisOutput::add_key(Bytes, std::int64_t database, const persist::RdbKey& key, int version) {
  clear_if_due();
  // FLUSHALL would delete what was built before the batch.
  const bool may_build = key.large != nullptr && !flushes_ && may_build_;
  batch_.add_key(database, key, version,
                 may_build ? fmt::format("banyan-relay-{}-{}", token_, ++keys_) : "");
}

void RedisOutput::add_function(Bytes code) {
  clear_if_due();
  batch_.add_own(home(), {"FUNCTION", "LOAD", "REPLACE", code});
}

void RedisOutput::add_indexes(const Command& command) {
  clear_if_due();
  indexes_.add(command, true, batch_);
}

// Redis logs its definitions as commands that a target can run.
void RedisOutput::add(Bytes, const Change& change) {
  for (const Command& command : change.commands) {
    const auto is = [&](Bytes name) { return equals_ignoring_case(command.words[0], name); };
    if (is("swapdb")) batch_.add_own(home(), {"DEL", key_});
    const bool flushes = is("flushall") || is("flushdb");
    has_flush_of_source_ |= flushes;
    if (flushes || is("swapdb")) indexes_.forget();
    if (is("ft._merge"))
      indexes_.add(command, false, batch_);
    else if (!indexes_.has_given_up() || resp::index_command_of(command.words).empty())
      batch_.add_change(command);
  }
}

void RedisOutput::doubt(const Part& part, bool is_certain) {
  if (is_certain || settings_.empties_target)
    doubts_.push_back({part, is_certain || part.shard.empty()});
  else
    find_strays(part);
}

bool RedisOutput::may_doubt() const {
  return batch_.has_checks() || !doubts_.empty() || search_.is_busy();
}

// ---- Sending.

void RedisOutput::send(Progress progress, bool, Done done) {
  CHECK(has_position_ && !pending_);  // Otherwise the batch in flight would be lost.
  progress.expiring = batch_.expiring();
  progress.writer = fmt::format("{}.{}", run_, ++batches_);
  const bool flushes = std::exchange(flushes_, false);
  pending_ = {
      .batch = std::exchange(batch_, RedisBatch(batch_.expiring(), may_probe_)),
      .record = to_text(progress),
      .doubts = std::exchange(doubts_, {}),
      .indexes = {indexes_.take_defined(), false, std::exchange(has_flush_of_source_, false)},
      .is_ready = !flushes,
      .done = std::move(done)};
  pending_->batch.add_own(home(), {"SET", key_, pending_->record});
  if (!flushes) return go_on();
  search_.find_others([this](bool is_alone) {
    if (!is_alone) find_strays({});
    pending_->indexes.begins_with_flush = is_alone;
    pending_->is_ready = true;
    go_on();
  });
}

void RedisOutput::go_on() {
  if (line_.is_busy() || !is_watching_) return;  // a poll is in progress or due
  loop_.cancel(timer_);
  if (!pending_ || !pending_->is_ready) {
    timer_ = loop_.call_after(kWatchPeriod, [this] { poll(); });
    return;
  }
  Questions questions;
  if (!new_histories_.empty()) {
    checked_histories_ = new_histories_.size();
    return ask(questions.add({"INFO", "replication"}), &RedisOutput::on_identified);
  }
  // The highest database is tried first. If a SELECT failed inside the transaction, the commands
  // after it would run in the wrong database.
  if (const std::int64_t last = pending_->batch.last_database(); last > last_database_) {
    questions.add({"SELECT", std::to_string(last)}).add({"SELECT", std::to_string(home())});
    return ask(std::move(questions), &RedisOutput::on_selected);
  }
  if (pending_->built < pending_->batch.large_keys().size())
    return send_piece(pending_->batch.large_keys()[pending_->built]);
  if (!pending_->first && pending_->indexes.concerns_indexes())
    return ask(indexes_.questions(pending_->indexes), &RedisOutput::on_indexes_listed);
  if (!pending_->first) pending_->first.emplace();
  questions.add({"MULTI"}).add_all(*pending_->first).add_all(pending_->batch.commands());
  questions.add({"EXEC"}).add({"WATCH", key_}).add({"GET", key_});
  ask(std::move(questions), &RedisOutput::on_sent);
}

void RedisOutput::on_indexes_listed(const Replies& replies) {
  // A target that is busy or loading must not pass for one without indexes.
  for (const Value& reply : replies)
    if (reply.is_error() && !reply.text.starts_with("ERR") && !is_forbidden(reply))
      return try_again({Errc::err, "the target returned an error: " + reply.text});
  Questions& first = pending_->first.emplace();
  if (pending_->indexes.begins_with_flush) first.add({"FLUSHALL"});
  first.add_all(indexes_.plan(pending_->indexes, replies));
  go_on();
}

void RedisOutput::send_piece(LargeKey& large) {
  Questions questions;
  questions.add({"MULTI"}).add({"SELECT", std::to_string(large.database)});
  questions.count +=
      static_cast<std::uint32_t>(large.temporary.append_piece(questions.bytes, *large.entry));
  questions.add({"SELECT", std::to_string(home())});
  questions.add({"EXEC"}).add({"WATCH", key_}).add({"GET", key_});
  ask(std::move(questions), &RedisOutput::on_piece_sent);
}

void RedisOutput::do_without_temporary_keys(Bytes refusal) {
  pending_->batch.include_large_keys(pending_->built);
  if (std::exchange(may_build_, false))
    owner_.on_notice(fmt::format(
        "the target does not allow building a large value under a temporary name, so each such "
        "value is sent in one transaction ({})",
        refusal));
  is_watching_ = false;
  poll();
}

void RedisOutput::on_piece_sent(const Replies& replies) {
  if (const auto error = std::ranges::find_if(replies, &Value::is_error); error != replies.end())
    return is_forbidden(*error)
               ? do_without_temporary_keys(error->text)
               : try_again({Errc::err, "the target returned an error: " + error->text});
  if (replies.back().text != record_) return on_unexpected_record(replies.back().text);
  LargeKey& large = pending_->batch.large_keys()[pending_->built];
  const std::span<const Value> results = replies[replies.size() - 3].items;
  if (results.empty()) {  // see on_sent()
    large.temporary.begin_again();
  } else if (const Result<> taken = large.temporary.take_results(results.subspan(1)); !taken) {
    // A temporary key expires, so it is the first victim of a policy such as volatile-ttl.
    if (std::ranges::none_of(results, &Value::is_error) && ++pending_->losses > 1) {
      pending_->batch.include_large_keys(pending_->built + 1);
      return go_on();
    }
    return try_again({Errc::err, fmt::format("the target cannot take the key {}: {}",
                                             resp::quoted(large.entry->key().substr(0, 128)),
                                             taken.error().text())});
  }
  if (large.temporary.is_written()) ++pending_->built;
  go_on();
}

void RedisOutput::ask(Questions questions, void (RedisOutput::*take)(const Replies&)) {
  const auto transfer = std::chrono::seconds(questions.bytes.size() / kBytesPerSecondMin);
  if (pending_) pending_->long_argument = describe_long_argument(questions.bytes);
  line_.ask({.session = session_, .timeout = kTimeoutMin + transfer}, std::move(questions),
            [this, take](const Result<Replies>& replies) {
              replies ? (this->*take)(*replies) : try_again(Error(replies.error()).in("target"));
            });
  router_.flush();
}

void RedisOutput::try_again(const Error& error) {
  is_watching_ = false;
  timer_ = loop_.call_after(kRetryPause, [this] { poll(); });
  if (!pending_) return owner_.on_trouble(error);
  // After a failover, the target may lack the last pieces of a value that had been built.
  pending_->built = 0;
  for (LargeKey& large : pending_->batch.large_keys()) large.temporary.begin_again();
  owner_.on_trouble(
      error.reworded(std::string(error.text()) + std::exchange(pending_->long_argument, {})));
}

// Checks that the target is not the source. The check is not possible if the target forbids INFO.
void RedisOutput::on_identified(const Replies& replies) {
  for (const std::string& history : new_histories_)
    if (!history.empty() && position_in(replies.front().text).replid == history)
      return owner_.on_fatal_error(
          {Errc::err,
           "the target is the source itself, or its primary, so every change would be "
           "applied to it again and again"});
  new_histories_.erase(new_histories_.begin(),
                       new_histories_.begin() + static_cast<std::ptrdiff_t>(checked_histories_));
  go_on();
}

void RedisOutput::on_selected(const Replies& replies) {
  const std::int64_t last = pending_->batch.last_database();
  if (replies.front().is_error() && pending_->batch.leave_out_last_database(home())) {
    owner_.on_notice(fmt::format(
        "the search indexes of database {} are not copied, because the target refuses it ({})",
        last, replies.front().text));
    return go_on();
  }
  if (replies.front().is_error())
    return try_again(
        {Errc::err, fmt::format("the target refuses database {}: {}", last, replies.front().text)});
  last_database_ = last;
  go_on();
}

void RedisOutput::on_sent(const Replies& replies) {
  // The first error gives the reason why a transaction was refused. The last only reports the
  // refusal.
  if (const auto error = std::ranges::find_if(replies, &Value::is_error); error != replies.end()) {
    const std::ptrdiff_t place = error - replies.begin() - 1;  // MULTI comes first
    const auto at = static_cast<std::size_t>(place - pending_->first->count);
    const bool is_first =
        place >= (pending_->indexes.begins_with_flush ? 1 : 0) && place < pending_->first->count;
    if (is_forbidden(*error) && (is_first || pending_->batch.leave_out_indexes(at, home()))) {
      indexes_.give_up(error->text);
      pending_->first.reset();
      is_watching_ = false;
      return poll();
    }
    const auto renames = [at](const LargeKey& each) { return at - each.first_command < 2; };
    if (is_forbidden(*error) && std::ranges::any_of(pending_->batch.large_keys(), renames))
      return do_without_temporary_keys(error->text);
    return try_again({Errc::err, "the target returned an error: " + error->text});
  }
  const Value& results = replies[replies.size() - 3];
  const std::size_t skipped = pending_->first->count;
  if (replies.back().text == pending_->record) {
    for (const Value& result : results.items | std::views::take(skipped))
      if (result.is_error()) owner_.on_difference("the target has lost an index: " + result.text);
    const bool is_whole = results.items.size() == skipped + pending_->batch.commands().count;
    return on_delivered(is_whole ? std::span(results.items).subspan(skipped)
                                 : std::span<const Value>());
  }
  // Something touched the key without changing it, for example a reload of the server's data. The
  // transaction was aborted, and is sent again.
  if (results.is_null() && replies.back().text == record_) return go_on();
  on_unexpected_record(replies.back().text);
}

void RedisOutput::on_delivered(std::span<const Value> results) {
  PendingBatch left = *std::exchange(pending_, std::nullopt);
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
  for (Doubt& doubt : left.doubts)
    search_.find_keys(std::move(doubt.part), doubt.is_forced,
                      [this](Part part) { find_strays(std::move(part)); });
  go_on();
  owner_.on_recovered();
  left.done(!search_.is_busy());
}

// ---- The progress key.

// After a failure, the poll uses a new connection. Commands that are still in flight on the old one
// must not run after the commands that follow.
void RedisOutput::poll() {
  Questions questions;
  if (!has_position_) questions.add({"INFO", "keyspace"});
  if (!std::exchange(is_watching_, true)) {
    if (settings_.yields) questions.add({"BANYAN.CUSTODY", "BEGIN"});
    if (session_ != client::SessionId::none) router_.close_session(session_, false);
    last_database_ = home();
    session_ = router_.open_session(router_.all_places().front());
  }
  if (!has_position_) questions.add({"EXISTS", key_}).add({"HEXISTS", key_, ""});
  questions.add({"WATCH", key_}).add({"GET", key_});
  ask(std::move(questions), &RedisOutput::on_polled);
}

void RedisOutput::on_polled(const Replies& replies) {
  const auto own = std::span(replies).last(2);
  if (const auto error = std::ranges::find_if(own, &Value::is_error); error != own.end())
    return try_again({Errc::err, "the target returned an error: " + error->text});
  const std::string& record = replies.back().text;
  if (!has_position_) {
    may_probe_ = std::ranges::none_of(std::span(replies).last(4), is_forbidden);
    if (const Value& keyspace = replies.front();
        !keyspace.is_error() && !keyspace.text.contains("keys="))
      filled_by_.emplace();
    else
      filled_by_.reset();
    return on_first_poll(record);
  }
  if (pending_ && record == pending_->record) return on_delivered({});
  if (record != record_) return on_unexpected_record(record);
  if (!pending_) owner_.on_recovered();
  go_on();
}

void RedisOutput::on_first_poll(const std::string& record) {
  if (settings_.permit && record != *settings_.permit) return on_unexpected_record(record);
  const bool has_changed = std::exchange(record_, record) != record;
  if (rival_until_ != Instant{} && has_changed) rival_until_ = loop_.now() + kRivalPause;
  if (loop_.now() < rival_until_) return go_on();
  rival_until_ = {};
  has_position_ = true;
  const Progress progress = parse_progress(record).value_or(Progress{});
  run_ =
      fmt::format("{}.{}", progress.writer.empty() ? token_ : id_of_relay(progress.writer), token_);
  if (progress.has_strays) find_strays({});
  // If the record does not state what can expire, the target may hold any data, including keys that
  // expire.
  const Expiring unknown = progress.shards.empty() ? Expiring::none : Expiring::keys;
  batch_ = RedisBatch(progress.expiring.value_or(unknown), may_probe_);
  go_on();
  owner_.on_recovered();
  if (!may_probe_)
    owner_.on_notice(
        "the target does not allow EXISTS and HEXISTS, so a key will be lost if it expires there "
        "before a change that extends its lifetime arrives");
  found_(progress);
}

void RedisOutput::on_unexpected_record(const std::string& record) {
  if (settings_.permit)
    return owner_.on_fatal_error({Errc::err, record.empty()
                                                 ? "the target was flushed"
                                                 : "another copy to the same target has begun"});
  const bool is_rival = !record.empty() && !record.contains(" writer=" + run_ + '.');
  has_position_ = flushes_ = is_clearing_due_ = has_flush_of_source_ = false;
  indexes_.forget();
  (void)indexes_.take_defined();
  batch_ = RedisBatch();
  doubts_.clear();
  pending_.reset();
  search_.cancel();
  stray_search_.cancel();
  filled_by_.reset();
  record_ = record;
  owner_.on_position_mismatch();
  if (is_rival) {
    rival_until_ = loop_.now() + kRivalPause;
    owner_.on_trouble({Errc::err, fmt::format("another relay has written {} on the target; this "
                                              "relay waits until the other one stops writing",
                                              key_)});
  } else {
    owner_.on_notice("the target has lost data that it had received");
  }
  on_first_poll(record);
}

}  // namespace banyan::changes
