#include "changes/shard.h"

#include <algorithm>

#include "base/check.h"
#include "changes/upstream_relays.h"
#include "topology/slot_map.h"

namespace banyan::changes {
namespace {

constexpr Duration kShardRequestTimeout = 10s;
constexpr Duration kPollPeriod = 500ms, kPollPause = 5ms;
constexpr int kPollPauseFactor = 4;  // polls take at most a fifth of the primary's time
// A run stores its position every second, so a later run repeats the changes beyond that position
// in much less time than this.
constexpr Duration kRepeatMax = 10s;
constexpr std::size_t kRequestsAtOnce = 10'000;
constexpr std::int64_t kNoLimit = std::numeric_limits<std::int64_t>::max();

bool has_any(const SlotSet& slots) { return std::ranges::find(slots, true) != slots.end(); }

}  // namespace

Shard::Shard(const Context& context, Counters& counters, ShardProgress from, bool may_be_ahead)
    : context_(context),
      counters_(counters),
      name_(std::move(from.name)),
      tenure_(set_of(from.slots.value_or(SlotRuns{}), context.layout.slots)),
      sorter_(context.output, context.unsure, context.settings, has_slots() ? &tenure_ : nullptr,
              name_),
      values_(context.loop, context.settings.login, context.unsure,
              {.is_exact = !context.settings.gives_values,
               .is_cluster = context.layout.is_cluster,
               .home = context.settings.login.database},
              {.on_step = [this] { context_.owner.wake(); },
               .on_elsewhere =
                   [this](WantedKey wanted) {
                     polled_at_ = {};
                     context_.owner.on_elsewhere(std::move(wanted));
                   },
               .on_refused =
                   [this](const WantedKey& wanted, Bytes error) {
                     if (wanted.use == WantedKey::Use::existence)
                       return context_.unsure.strays().on_answer(view_of(wanted.key), false);
                     context_.unsure.remove(view_of(wanted.key));
                     context_.owner.on_difference(
                         "keys may differ on the target, because the source refuses to return "
                         "their values: " +
                         std::string(error));
                   }}),
      polls_(context.loop, context.settings.login, kShardRequestTimeout),
      walks_(context.loop, context.settings.login, kShardRequestTimeout),
      offsets_(context.loop, context.settings.login, kShardRequestTimeout),
      after_(std::move(from.after)),
      sent_(from.sent),
      trusts_first_claim_(!from.slots) {
  if (from.settled) {
    resumed_id_ = from.settled->at.replid;
    if (may_be_ahead) ahead_until_ = Instant::max();
    lag_.on_delivered(std::max(sent_, from.settled->at.offset));
    log_notice("resuming after offset " + std::to_string(from.settled->at.offset));
  } else {
    log_notice("beginning with a snapshot");
  }
  make_follower(std::move(from.settled));
}

void Shard::log_notice(const std::string& text) {
  context_.owner.on_notice(name_.empty() ? text : "shard " + name_ + ": " + text);
}

void Shard::make_follower(std::optional<StreamPosition> from) {
  const client::Login& login = context_.settings.login;
  follower_ = std::make_unique<Follower>(
      context_.loop, static_cast<ChangeSink&>(*this),
      Follower::Settings{login.user, login.password, login.is_encrypted, false, copies_indexes()},
      std::move(from));
  link_number_ = follower_->link_number() - 1;
}

void Shard::follow(const Address& primary) {
  if (primary_ == primary) return;
  primary_ = primary;
  has_polled_ = false;
  polls_.cancel();
  polled_at_ = next_poll_ = {};
  context_.owner.wake();
}

void Shard::start_over(const std::string& why) {
  if (!is_in_circle_) log_notice("a new snapshot is needed, because " + why);
  history_ = ++counters_.histories;
  sent_ = 0;
  ahead_until_.reset();
  make_follower(std::nullopt);
}

// ---- Each step.

void Shard::tick() {
  follower_->tick();
  const Instant now = context_.loop.now();
  if (!follower_->is_streaming()) return;
  link_trouble_.clear();
  lag_.on_source(follower_->received(), now);
  if (ahead_until_ == Instant::max()) ahead_until_ = now + kRepeatMax;
  if (ahead_until_ && now >= *ahead_until_ && has_room()) ahead_until_.reset();
}

bool Shard::is_repeating() const {
  const auto position = follower_->position();
  return position && (ahead_until_ || position->at.offset < sent_);
}

void Shard::check_link() {
  if (!needs_snapshot_.empty()) start_over(std::exchange(needs_snapshot_, {}));
  if (is_repeating() && follower_->position()->at.replid != resumed_id_)
    start_over("the target may have changes that the new primary lacks");
  // The keys of a snapshot cannot be filtered by slot until the primary's claim is known.
  if (primary_ && !is_in_circle_ && (has_polled_ || !has_slots())) follower_->follow(*primary_);
  if (std::exchange(link_number_, follower_->link_number()) == follower_->link_number()) return;
  values_.start_again();
  polls_.cancel();
  walks_.cancel();
  if (std::exchange(walk_, std::nullopt)) tenure_.cancel_walk();
  confirmed_ = 0;
}

void Shard::step() {
  check_link();
  const bool is_following = follower_->is_streaming() && follower_->primary() == primary_;
  if (is_following) advance();
  if (!needs_snapshot_.empty()) return context_.owner.wake();
  follower_->pause(is_stopped_ || (!has_room() && !follower_->is_streaming()));
  if (is_stopped_ || !primary_) return;
  poll_if_due();
  if (!is_following || link_number_ != follower_->link_number()) return;
  if (has_room()) values_.go_on(*primary_);
  walk_if_due();
}

void Shard::advance() {
  const bool gives_values = context_.settings.gives_values;
  const std::function<bool()> goes_on = [&] {
    return has_room() && needs_snapshot_.empty() &&
           (!gives_values || context_.unsure.count_requests() < kRequestsAtOnce);
  };
  while (true) {
    place_values();
    // If several changes of a key are waiting together, only the last one gets a line with a value.
    if (values_.is_reading() || (gives_values && values_.count_unread() > 0)) return;
    if (const auto position = follower_->position()) sorter_.set_history(position->at.replid);
    const std::int64_t before = follower_->offset();
    follower_->advance(
        std::min(has_slots() ? confirmed_ : kNoLimit, values_.next_offset().value_or(kNoLimit)),
        goes_on);
    if (follower_->offset() == before || !follower_->is_streaming()) return;
  }
}

void Shard::place_values() {
  const std::int64_t offset = follower_->offset();
  const bool gives_values = context_.settings.gives_values;
  while (std::optional<ReadValue> value = values_.take_due(offset)) {
    WantedKey& wanted = value->wanted;
    const bool is_ours =
        !has_slots() || tenure_.owns(topology::slot_of(wanted.key.key, tenure_.size()));
    if (!is_ours || (!gives_values && value->offset != offset)) {
      context_.owner.on_elsewhere(std::move(wanted));
    } else if (wanted.use == WantedKey::Use::existence) {
      context_.unsure.strays().on_answer(view_of(wanted.key), value->held.dump.empty());
    } else if (wanted.use == WantedKey::Use::comparison) {
      context_.unsure.on_compared(view_of(wanted.key), value->held.dump.size());
      context_.output.compare(std::move(wanted.key), std::move(value->held));
    } else if (!context_.unsure.is_replaced(wanted)) {
      add_value(wanted, value->held);
      context_.unsure.remove(view_of(wanted.key));
    }
  }
}

void Shard::add_value(const WantedKey& wanted, const Held& held) {
  const std::int64_t offset = follower_->offset();
  last_line_ = std::max(last_line_, wanted.change == 0 ? offset : std::min(wanted.change, offset));
  ++counters_.values;
  context_.output.add_value(
      name_, wanted.key, held,
      context_.settings.gives_values ? std::optional(last_line_) : std::nullopt);
}

ShardProgress Shard::progress() const {
  ShardProgress progress{.name = name_, .settled = follower_->position(), .after = after_};
  if (!needs_snapshot_.empty()) progress.settled.reset();
  if (progress.settled && sent_ > progress.settled->at.offset) progress.sent = sent_;
  if (has_slots() && !trusts_first_claim_)
    progress.slots = tenure_.at(progress.settled ? progress.settled->at.offset : 0);
  return progress;
}

std::string Shard::trouble() const {
  if (is_in_circle_)
    return "another relay is copying from the target to the source, so this one has stopped; end "
           "one of them, and restart the other";
  if (!poll_trouble_.empty()) return poll_trouble_;
  if (!values_.trouble().empty()) return "cannot read values from the source: " + values_.trouble();
  return follower_->is_streaming() || follower_->is_copying() ? "" : link_trouble_;
}

// ---- Callbacks of the follower.

void Shard::on_snapshot_begin() {
  log_notice("a snapshot begins");
  history_ = ++counters_.histories;
  last_snapshot_ = ++counters_.snapshots;
  sent_ = last_line_ = 0;
  ahead_until_.reset();
  after_.clear();
  lag_ = {};
  const SlotSet unseen = tenure_.on_snapshot(follower_->offset());
  context_.output.begin_snapshot(part(tenure_.owned()), follower_->offered_id());
  if (has_any(unseen) && context_.layout.has_all_shards) context_.output.doubt(part(unseen), false);
}

void Shard::on_key(std::int64_t database, const persist::RdbKey& key, int version) {
  DCHECK(!follower_->position());  // A restart must not resume inside a snapshot.
  if (!context_.output.run().empty()) add_runs(after_, runs_behind(key));
  if (!context_.settings.filter.wants_key({database, key.key})) return;
  if (has_slots() && !tenure_.owns(topology::slot_of(key.key, tenure_.size()))) return;
  ++counters_.snapshot_keys;
  counters_.snapshot_bytes +=
      key.key.size() + (key.large != nullptr ? key.large->payload_bytes() : key.payload.size());
  context_.output.add_key(name_, database, key, version);
}

void Shard::on_function(Bytes code) {
  if (!context_.settings.shares_target) context_.output.add_function(code);
}

void Shard::on_indexes(const Command& command) {
  if (!copies_indexes())
    log_notice("the source has search indexes, whose definitions are not copied");
  else if (context_.settings.filter.wants_database(command.database))
    context_.output.add_indexes(command);
}

void Shard::on_unreadable_indexes(const Error& error) {
  log_notice("the keys are copied without their search indexes. " + std::string(error.text()));
}

void Shard::on_snapshot_end(const StreamPosition& at) {
  CHECK(follower_->position() == at);
  log_notice("the snapshot is complete");
  lag_.on_delivered(at.at.offset);
  context_.output.end_snapshot(name_, at);
}

// Two relays may copy different keys in opposite directions, so only wanted keys count. Any other
// change that has come from the target is an echo.
bool Shard::is_from_target(const Change& change, bool& is_echo) {
  const std::vector<std::string> runs = runs_behind(change);
  const Bytes own = context_.output.run();
  if (runs.empty() || own.empty()) [[likely]]
    return false;
  add_runs(after_, runs);
  const auto found = std::ranges::find(runs, id_of_relay(own), id_of_relay);
  const auto is_wanted = [this](const Command& command) {
    return std::ranges::any_of(changed_keys(command), [this](const KeyView& key) {
      return context_.settings.filter.wants_key(key);
    });
  };
  is_echo = found != runs.end();
  if (!is_echo || std::ranges::none_of(change.commands, is_wanted)) return false;
  is_in_circle_ = *found == own;
  return true;
}

void Shard::on_change(const Change& change) {
  // The position may be saved at any time, so it must not be ahead of what the output has received.
  DCHECK(follower_->offset() < change.offset);
  bool is_echo = false;
  if (is_from_target(change, is_echo)) [[unlikely]] {
    needs_snapshot_ = "another relay has copied from the target to the source in the meantime";
    return;
  }
  ++counters_.changes;
  const ChangeSorter::Loss loss = sorter_.take(change, change.offset <= sent_, is_echo);
  if (loss.needs_snapshot && context_.settings.shares_target)
    context_.owner.on_fatal_error({Errc::err, "the data of the source were flushed"});
  if (loss.needs_snapshot) needs_snapshot_ = "databases were swapped";
  if (!loss.has_deleted) return;
  SlotSet slots = set_of(tenure_.at(change.offset), tenure_.size());
  for (std::uint32_t slot = 0; slot < slots.size(); ++slot)
    slots[slot] = slots[slot] || tenure_.owns(slot);
  context_.output.doubt({name_, std::move(slots), loss.database}, true);
}

void Shard::on_log_line(const LogLine& line) {
  if (line.level == LogLevel::warning || line.text.contains("unable to PSYNC"))
    link_trouble_ = line.text;
}

// ---- Polling the primary for its slots.

void Shard::poll_if_due() {
  const Instant now = context_.loop.now();
  const bool is_streaming = follower_->is_streaming() && follower_->primary() == primary_;
  if (polls_.is_busy() || now < next_poll_) return;
  if (!has_slots() && !(context_.settings.measures_lag && is_streaming)) return;
  const bool is_awaited = has_slots() && is_streaming && follower_->received() > confirmed_;
  if (!is_awaited && now - polled_at_ < kPollPeriod) return;
  Questions questions;
  questions.add({"ROLE"});
  const client::Words& question = context_.layout.question;
  if (has_slots())
    questions.add(std::vector<Bytes>(question.begin(), question.end())).add({"ROLE"});
  polled_at_ = now;
  polls_.ask(*primary_, std::move(questions), [this, is_streaming](const Result<Replies>& replies) {
    on_polled(replies, is_streaming);
    context_.owner.wake();
  });
}

void Shard::on_polled(const Result<Replies>& replies, bool was_streaming) {
  const Instant now = context_.loop.now();
  const auto offset = replies ? offset_in(replies->front()) : std::nullopt;
  const bool is_current = was_streaming && link_number_ == follower_->link_number();
  if (offset && is_current) lag_.on_source(*offset, polled_at_);
  // Without a reply, the lag is computed from the data that have arrived.
  if (!has_slots()) return;
  const Result<> taken = replies ? take_claim(*replies) : std::unexpected(replies.error());
  poll_trouble_ = taken ? "" : "cannot get the slots of the source: " + taken.error().describe();
  next_poll_ = now + (taken ? std::clamp<Duration>(kPollPauseFactor * (now - polled_at_),
                                                   kPollPause, kPollPeriod / 5)
                            : kPollPeriod);
  if (!taken) return;
  has_polled_ = true;
  if (is_current) confirmed_ = offset.value_or(0);
  if (now - std::exchange(claimed_at_, now) > 2 * kPollPeriod && follower_->position())
    tenure_.on_unwatched(claim_offset_);
  context_.owner.wake_at(next_poll_);
}

Result<> Shard::take_claim(const Replies& replies) {
  for (const resp::Value& reply : replies)
    if (reply.is_error()) return fail(reply.text);
  const auto offset = offset_in(replies.back());
  if (!offset || replies.back().items[0].text != "master")
    return fail(primary_->to_string() + " is not a primary");
  claim_offset_ = *offset;
  if (claim_ && replies[1].text == claim_text_) return {};
  TRY(std::optional<Claim> claim, context_.layout.read_claim(name_, replies[1]));
  if (!claim && !claim_) return fail(primary_->to_string() + " does not know its slots");
  claim_text_ = replies[1].text;
  if (!claim || claim == claim_) return {};
  claim_ = std::move(claim);
  // The stored position lists no slots, so at that position the shard may also have owned any slot
  // that it lacks now.
  if (std::exchange(trusts_first_claim_, false))
    tenure_ = SlotTenure(follower_->position() ? SlotSet(tenure_.size(), true) : claim_->owned);
  context_.owner.on_claim();
  return {};
}

void Shard::apply_claim(const SlotSet& beaten) {
  if (!claim_) return;
  Claim counted = *claim_;
  for (std::size_t slot = 0; slot < beaten.size(); ++slot)
    counted.moving[slot] = counted.moving[slot] || (beaten[slot] && counted.owned[slot]);
  tenure_.update(counted.owned, counted.moving, claim_offset_);
}

// ---- Scanning the keys of newly owned slots.

void Shard::walk_if_due() {
  if (walks_.is_busy() || context_.loop.now() < next_walk_ || !context_.owner.takes_more_keys())
    return;
  if (!walk_ && !tenure_.begin_walk()) return;
  if (!walk_) {
    walk_.emplace(context_.settings.login.database);
    // The old owner may have deleted keys after its relay last saw it own these slots. No relay
    // passes those deletions on, so the target's keys in these slots are checked.
    if (!context_.layout.has_all_shards) {
      SlotSet arrived(tenure_.size());
      for (std::uint32_t slot = 0; slot < arrived.size(); ++slot)
        arrived[slot] = tenure_.is_walked(slot);
      context_.output.doubt(part(std::move(arrived)), false);
    }
  }
  walks_.ask(*primary_, walk_->questions().add({"ROLE"}), [this](Result<Replies> replies) {
    if (const Result<> taken = on_walked(std::move(replies)); !taken) {
      poll_trouble_ = "cannot list the keys of the source: " + taken.error().describe();
      next_walk_ = context_.loop.now() + kRetryPause;
    }
    context_.owner.wake();
  });
}

Result<> Shard::on_walked(Result<Replies> replies) {
  if (!replies) return std::unexpected(replies.error());
  const auto offset = offset_in(replies->back());
  if (!offset) return fail("the reply to ROLE contains no replication offset");
  TRY(const std::vector<Key> keys, walk_->take(*replies));
  for (const Key& key : keys)
    if (tenure_.is_walked(topology::slot_of(key.key, tenure_.size())) &&
        context_.settings.filter.wants_key(view_of(key)))
      context_.unsure.add(view_of(key));
  if (!walk_->is_over()) return {};
  walk_.reset();
  tenure_.end_walk(*offset);
  return {};
}

void Shard::ask_offset(std::move_only_function<void(Result<std::int64_t>)> done) {
  CHECK(primary_);
  offsets_.ask(
      *primary_, Questions().add({"INFO", "replication"}),
      [this, done = std::move(done)](const Result<Replies>& replies) mutable {
        if (!replies) return done(std::unexpected(replies.error()));
        if (replies->front().is_error()) return done(fail(replies->front().text));
        // The replication ids are compared, because the follower may still be connected to
        // a process that ended without closing the connection.
        const replication::Position reported = position_in(replies->front().text);
        const auto ours = follower_->position();
        if (ours && ours->at.replid == reported.replid) return done(reported.offset);
        done(fail("the replication history of the source differs from the one that was copied"));
      });
}

}  // namespace banyan::changes
