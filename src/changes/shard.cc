#include "changes/shard.h"

#include <algorithm>

#include "base/check.h"
#include "topology/slot_map.h"

namespace banyan::changes {
namespace {

constexpr Duration kPatience = 10s;
constexpr Duration kLookPeriod = 500ms, kLookPause = 5ms;
constexpr int kLookPauseFactor = 4;  // looks take at most a fifth of the primary's time
// A run notes its position every second, so it has repeated all of an earlier one well before this.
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
                     looked_at_ = {};
                     context_.owner.on_elsewhere(std::move(wanted));
                   },
               .on_refused =
                   [this](const WantedKey& wanted, Bytes error) {
                     context_.unsure.remove(view_of(wanted.key));
                     context_.owner.on_difference(
                         "keys may differ on the target, because the source does not let them be "
                         "read: " +
                         std::string(error));
                   }}),
      looks_(context.loop, context.settings.login, kPatience),
      walks_(context.loop, context.settings.login, kPatience),
      offsets_(context.loop, context.settings.login, kPatience),
      sent_(from.sent),
      trusts_first_claim_(!from.slots) {
  if (from.settled) {
    resumed_id_ = from.settled->at.replid;
    if (may_be_ahead) ahead_until_ = Instant::max();
    lag_.on_delivered(std::max(sent_, from.settled->at.offset));
    say("going on behind offset " + std::to_string(from.settled->at.offset));
  } else {
    say("beginning with a snapshot");
  }
  make_follower(std::move(from.settled));
}

void Shard::say(const std::string& text) {
  context_.owner.on_notice(name_.empty() ? text : "shard " + name_ + ": " + text);
}

void Shard::make_follower(std::optional<StreamPosition> from) {
  const client::Login& login = context_.settings.login;
  follower_ = std::make_unique<Follower>(
      context_.loop, static_cast<ChangeSink&>(*this),
      Follower::Settings{login.user, login.password, login.is_encrypted}, std::move(from));
  link_number_ = follower_->link_number() - 1;
}

void Shard::follow(const Address& primary) {
  if (primary_ == primary) return;
  primary_ = primary;
  has_looked_ = false;
  looks_.cancel();
  looked_at_ = next_look_ = {};
  context_.owner.wake();
}

void Shard::start_over(const std::string& why) {
  say("a new snapshot is needed, because " + why);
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
  // The keys of a snapshot cannot be sorted without a claim.
  if (primary_ && (has_looked_ || !has_slots())) follower_->follow(*primary_);
  if (std::exchange(link_number_, follower_->link_number()) == follower_->link_number()) return;
  values_.start_again();
  looks_.cancel();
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
  look_if_due();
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
    // Of the changes of a key that wait together, only the last one gets a line with a value.
    if (values_.is_reading() || (gives_values && values_.count_unread() > 0)) return;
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
    } else if (wanted.is_compared) {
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
  ShardProgress progress{.name = name_, .settled = follower_->position()};
  if (!needs_snapshot_.empty()) progress.settled.reset();
  if (progress.settled && sent_ > progress.settled->at.offset) progress.sent = sent_;
  // The position file of one shard keeps the form that earlier versions read, whenever it can.
  const bool needs_slots = context_.output.is_server() || !name_.empty() || tenure_.has_arrivals();
  if (has_slots() && !trusts_first_claim_ && needs_slots)
    progress.slots = tenure_.at(progress.settled ? progress.settled->at.offset : 0);
  return progress;
}

std::string Shard::trouble() const {
  if (!look_trouble_.empty()) return look_trouble_;
  if (!values_.trouble().empty()) return "ask the source for values: " + values_.trouble();
  return follower_->is_streaming() || follower_->is_copying() ? "" : link_trouble_;
}

// ---- What the follower brings.

void Shard::on_snapshot_begin() {
  say("a snapshot begins");
  history_ = ++counters_.histories;
  last_snapshot_ = ++counters_.snapshots;
  sent_ = last_line_ = 0;
  ahead_until_.reset();
  lag_ = {};
  const SlotSet unseen = tenure_.on_snapshot(follower_->offset());
  context_.output.begin_snapshot(part(tenure_.owned()), follower_->offered_id());
  if (has_any(unseen) && context_.layout.has_all_shards) context_.output.doubt(part(unseen), false);
}

void Shard::on_key(std::int64_t database, const persist::RdbKey& key, int version) {
  DCHECK(!follower_->position());  // A restart must not go on inside of a snapshot.
  if (!context_.settings.filter.wants_key({database, key.key})) return;
  if (has_slots() && !tenure_.owns(topology::slot_of(key.key, tenure_.size()))) return;
  ++counters_.snapshot_keys;
  counters_.snapshot_bytes += key.key.size() + key.payload.size();
  context_.output.add_key(name_, database, key, version);
}

void Shard::on_function(Bytes code) {
  if (!context_.settings.shares_target) context_.output.add_function(code);
}

void Shard::on_snapshot_end(const StreamPosition& at) {
  CHECK(follower_->position() == at);
  say("the snapshot is complete");
  lag_.on_delivered(at.at.offset);
  context_.output.end_snapshot(name_, at);
}

void Shard::on_change(const Change& change) {
  // The position may be saved at any time, so it must not be ahead of what the output has received.
  DCHECK(follower_->offset() < change.offset);
  ++counters_.changes;
  const ChangeSorter::Loss loss = sorter_.take(change, change.offset <= sent_);
  if (loss.needs_snapshot && context_.settings.shares_target)
    context_.owner.on_hopeless({Errc::err, "the data of the source were flushed"});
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

// ---- Which slots the primary has.

void Shard::look_if_due() {
  const Instant now = context_.loop.now();
  const bool is_streaming = follower_->is_streaming() && follower_->primary() == primary_;
  if (looks_.is_busy() || now < next_look_) return;
  if (!has_slots() && !(context_.settings.measures_lag && is_streaming)) return;
  const bool is_awaited = has_slots() && is_streaming && follower_->received() > confirmed_;
  if (!is_awaited && now - looked_at_ < kLookPeriod) return;
  Questions questions;
  questions.add({"ROLE"});
  const client::Words& question = context_.layout.question;
  if (has_slots())
    questions.add(std::vector<Bytes>(question.begin(), question.end())).add({"ROLE"});
  looked_at_ = now;
  looks_.ask(*primary_, std::move(questions), [this, is_streaming](const Result<Replies>& replies) {
    on_looked(replies, is_streaming);
    context_.owner.wake();
  });
}

void Shard::on_looked(const Result<Replies>& replies, bool was_streaming) {
  const Instant now = context_.loop.now();
  const auto offset = replies ? offset_in(replies->front()) : std::nullopt;
  const bool is_current = was_streaming && link_number_ == follower_->link_number();
  if (offset && is_current) lag_.on_source(*offset, looked_at_);
  if (!has_slots()) return;  // without an answer, the lag is judged by what has arrived
  const Result<> taken = replies ? take_claim(*replies) : std::unexpected(replies.error());
  look_trouble_ = taken ? "" : "ask the source for its slots: " + taken.error().describe();
  next_look_ = now + (taken ? std::clamp<Duration>(kLookPauseFactor * (now - looked_at_),
                                                   kLookPause, kLookPeriod / 5)
                            : kLookPeriod);
  if (!taken) return;
  has_looked_ = true;
  if (is_current) confirmed_ = offset.value_or(0);
  if (now - std::exchange(claimed_at_, now) > 2 * kLookPeriod && follower_->position())
    tenure_.on_unwatched(claim_offset_);
  context_.owner.wake_at(next_look_);
}

Result<> Shard::take_claim(const Replies& replies) {
  for (const resp::Value& reply : replies)
    if (reply.is_error()) return fail(reply.text);
  const auto offset = offset_in(replies.back());
  if (!offset || replies.back().items[0].text != "master")
    return fail(primary_->to_string() + " is no primary");
  claim_offset_ = *offset;
  if (claim_ && replies[1].text == claim_text_) return {};
  TRY(std::optional<Claim> claim, context_.layout.read_claim(name_, replies[1]));
  if (!claim && !claim_) return fail(primary_->to_string() + " does not know its slots");
  claim_text_ = replies[1].text;
  if (!claim || claim == claim_) return {};
  claim_ = std::move(claim);
  // At a stored position, it may also have had any slot that it lacks now.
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

// ---- The keys of slots that have arrived.

void Shard::walk_if_due() {
  if (walks_.is_busy() || context_.loop.now() < next_walk_ || !context_.owner.takes_more_keys())
    return;
  if (!walk_ && !tenure_.begin_walk()) return;
  if (!walk_) {
    walk_.emplace(context_.settings.login.database);
    // Nobody passes on what the old owner has deleted after its relay last saw it have the slots.
    if (!context_.layout.has_all_shards) {
      SlotSet arrived(tenure_.size());
      for (std::uint32_t slot = 0; slot < arrived.size(); ++slot)
        arrived[slot] = tenure_.is_walked(slot);
      context_.output.doubt(part(std::move(arrived)), false);
    }
  }
  walks_.ask(*primary_, walk_->questions().add({"ROLE"}), [this](Result<Replies> replies) {
    if (const Result<> taken = on_walked(std::move(replies)); !taken) {
      look_trouble_ = "list the keys of the source: " + taken.error().describe();
      next_walk_ = context_.loop.now() + kRetryPause;
    }
    context_.owner.wake();
  });
}

Result<> Shard::on_walked(Result<Replies> replies) {
  if (!replies) return std::unexpected(replies.error());
  const auto offset = offset_in(replies->back());
  if (!offset) return fail("ROLE tells no offset");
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
  offsets_.ask(*primary_, Questions().add({"INFO", "replication"}),
               [this, done = std::move(done)](const Result<Replies>& replies) mutable {
                 if (!replies) return done(std::unexpected(replies.error()));
                 if (replies->front().is_error()) return done(fail(replies->front().text));
                 // The link may be to a process that has gone without closing it.
                 const replication::Position told = position_in(replies->front().text);
                 const auto ours = follower_->position();
                 if (ours && ours->at.replid == told.replid) return done(told.offset);
                 done(fail("the source has another history than the one that was copied"));
               });
}

}  // namespace banyan::changes
