#include "changes/copier.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/check.h"
#include "topology/slot_map.h"

namespace banyan::changes {
namespace {

constexpr Duration kTick = 100ms, kNotePeriod = 1s;
constexpr Duration kDeliveryMax = 10s;  // a target that takes longer counts as stuck
constexpr std::size_t kBacklogMax = 2000;

}  // namespace

Copier::Copier(Loop& loop, CopySettings settings, const MakeOutput& make_output, Listener listener)
    : loop_(loop),
      settings_(std::move(settings)),
      listener_(std::move(listener)),
      output_(make_output(*this)) {}

Copier::~Copier() {
  loop_.cancel(tick_timer_);
  loop_.cancel(step_timer_);
}

void Copier::start() {
  output_->start([this](const Progress& progress) {
    found_ = progress;
    difference_ =
        progress.differs ? "an earlier run has left the target different from the source" : "";
    // Banyan 0.1 did not store the filter, so a position without one does not show that the
    // filter has changed.
    if (!progress.filter.empty() && progress.filter != settings_.filter.checksum()) {
      on_notice("the filter has changed since the last run, so a new snapshot is needed");
      for (ShardProgress& shard : found_.shards) shard = {.name = shard.name, .slots = shard.slots};
    }
    listener_.on_ready();
  });
  tick();
}

// ---- The shards.

void Copier::begin(Layout layout) {
  CHECK(!layout_ && shards_.empty());
  layout_ = std::move(layout);
  for (const ShardProgress& shard : found_.shards)
    if (shard.name.empty() != layout_->has_all_shards) add(shard, found_.may_be_ahead);
  marks_ = {present()};
  noted_ = {.shards = found_.shards,
            .filter = found_.filter,
            .differs = found_.differs,
            .has_strays = found_.has_strays};
}

Shard& Copier::add(ShardProgress from, bool may_be_ahead) {
  return shards_.emplace_back(Shard::Context{loop_, settings_, *layout_, *output_, unsure_, *this},
                              counters_, std::move(from), may_be_ahead);
}

Shard* Copier::find(const std::string& name) {
  const auto found = std::ranges::find(shards_, name, &Shard::name);
  return found == shards_.end() ? nullptr : &*found;
}

void Copier::follow(const std::string& shard, const Address& primary) {
  CHECK(layout_ && shard.empty() != layout_->has_all_shards);
  if (on_stopped_ || is_over_) return;
  Shard* const known = find(shard);
  (known != nullptr ? *known : add({.name = shard}, false)).follow(primary);
}

void Copier::drop(const std::string& shard) {
  Shard* const gone = find(shard);
  if (gone == nullptr) return;
  on_notice("shard " + shard + " is no longer part of the source");
  for (WantedKey& wanted : gone->take_requests()) parked_.push_back(std::move(wanted));
  SlotSet unseen = set_of(gone->progress().slots.value_or(SlotRuns{}), layout_->slots);
  shards_.remove_if([gone](const Shard& each) { return &each == gone; });
  on_claim();
  if (!runs_of(unseen).empty()) output_->doubt({shard, std::move(unseen)}, false);
  wake();
}

std::vector<ShardProgress> Copier::known_shards() const {
  std::vector<ShardProgress> known;
  for (const Shard& shard : shards_) known.push_back(shard.progress());
  return known;
}

void Copier::on_claim() {
  std::vector<const Shard*> owners(layout_->slots);
  for (const Shard& shard : shards_)
    for (std::size_t slot = 0; shard.claim() && slot < owners.size(); ++slot)
      if (shard.claim()->owned[slot] &&
          (owners[slot] == nullptr || owners[slot]->claim()->rank < shard.claim()->rank))
        owners[slot] = &shard;
  SlotSet beaten(owners.size());
  for (Shard& shard : shards_) {
    for (std::size_t slot = 0; slot < owners.size(); ++slot)
      beaten[slot] = owners[slot] != nullptr && owners[slot] != &shard;
    shard.apply_claim(beaten);
  }
}

void Copier::on_difference(const std::string& why) {
  difference_ = why;
  snapshots_at_difference_ = counters_.snapshots;
  listener_.on_difference(why);
}

// A difference counts as repaired once every shard has begun a snapshot after it was found.
std::string Copier::difference() const {
  const bool is_over = !shards_.empty() && std::ranges::all_of(shards_, [&](const Shard& shard) {
    return shard.last_snapshot() > snapshots_at_difference_;
  });
  return is_over ? "" : difference_;
}

void Copier::on_discarded(const SlotSet& slots) {
  for (Shard& shard : shards_) shard.tenure().regain(slots);
}

void Copier::on_position_mismatch() {
  shards_.clear();
  layout_.reset();
  unsure_ = {};
  parked_.clear();
  marks_.clear();
  sending_since_.reset();
  listener_.on_position_mismatch();
  wake();
}

// ---- Unsure keys.

void Copier::on_unsure(const KeyView& key) {
  if (settings_.filter.wants_key(key)) unsure_.add(key);
  wake();
}

void Copier::on_listed(const KeyView& key) {
  if (settings_.filter.wants_key(key)) unsure_.look_for(key);
  wake();
}

void Copier::compare(const KeyView& key) {
  if (!settings_.filter.wants_key(key)) return;
  unsure_.compare(key);
  wake();
}

std::size_t Copier::backlog() const {
  std::size_t count = unsure_.count_requests() + parked_.size();
  for (const Shard& shard : shards_) count += shard.backlog();
  return count;
}

// Parked keys do not count, because they may be waiting for the key scan that calls this function.
bool Copier::takes_more_keys() const { return backlog() - parked_.size() < kBacklogMax; }

// Returns true if any request was assigned to a shard.
bool Copier::route(std::deque<WantedKey> requests) {
  bool has_routed = false;
  for (WantedKey& wanted : requests) {
    const std::uint32_t slot =
        layout_->slots == 0 ? 0 : topology::slot_of(wanted.key.key, layout_->slots);
    const auto owner = std::ranges::find_if(shards_, [&](Shard& shard) {
      return layout_->slots == 0 || (shard.claim() && shard.tenure().owns(slot));
    });
    if (owner != shards_.end()) {
      owner->request(std::move(wanted));
      has_routed = true;
    } else if (layout_->has_all_shards || shards_.empty() || !shards_.front().claim() ||
               shards_.front().tenure().is_moving(slot)) {
      parked_.push_back(std::move(wanted));
    } else if (wanted.use == WantedKey::Use::existence) {
      unsure_.strays().on_answer(view_of(wanted.key), false);
    } else if (!unsure_.is_replaced(wanted)) {
      // The key has moved out of the only shard that is followed. On a target server, another relay
      // is now responsible for it.
      if (!output_->is_server()) shards_.front().add_absence(wanted);
      unsure_.remove(view_of(wanted.key));
    }
  }
  return has_routed;
}

// ---- Each step.

void Copier::wake_at(Instant when) {
  if (step_at_ && *step_at_ <= when) return;
  loop_.cancel(step_timer_);
  step_at_ = when;
  step_timer_ = loop_.call_at(when, [this] {
    step_at_.reset();
    step();
  });
}

void Copier::tick() {
  tick_timer_ = loop_.call_after(kTick, [this] { tick(); });
  if (is_over_) return;
  for (Shard& shard : shards_) shard.tick();
  if (layout_) (void)route(std::exchange(parked_, {}));
  parked_since_ =
      parked_.empty() ? std::nullopt : std::optional(parked_since_.value_or(loop_.now()));
  wake();
}

void Copier::step() {
  if (is_over_) return;
  if (!layout_) {
    is_over_ = on_stopped_ != nullptr;
    return is_over_ ? on_stopped_() : listener_.on_step();
  }
  // The order of the shards rotates. Otherwise one of them could use all the space in the output.
  if (shards_.size() > 1) shards_.splice(shards_.end(), shards_, shards_.begin());
  (void)route(unsure_.take_requests());
  for (Shard& shard : shards_) shard.step();
  if (route(unsure_.take_requests())) wake();
  send();
  listener_.on_step();
}

// ---- Sending to the output.

Copier::Mark Copier::present() const {
  Mark mark;
  for (const Shard& shard : shards_) mark.entries.push_back({shard.progress(), shard.history()});
  std::ranges::sort(mark.entries, {}, [](const Mark::Entry& each) { return each.progress.name; });
  return mark;
}

// A mark is useful only if the generation that follows it has unsure keys.
void Copier::add_mark(Mark mark) {
  mark.generation = unsure_.end_generation();
  if (!unsure_.has_generation(marks_.back().generation + 1, mark.generation)) marks_.pop_back();
  marks_.push_back(std::move(mark));
}

Progress Copier::settle(const Mark& present) {
  while (marks_.size() > 1 && !unsure_.has_generation(0, marks_[1].generation)) marks_.pop_front();
  Progress progress{.filter = settings_.filter.checksum(),
                    .differs = !difference().empty(),
                    .has_strays = unsure_.strays().may_have_any()};
  for (const auto& [earlier, history] : marks_.front().entries) {
    ShardProgress& shard = progress.shards.emplace_back(earlier);
    const auto now = std::ranges::find(present.entries, shard.name,
                                       [](const Mark::Entry& each) { return each.progress.name; });
    const bool goes_on = now != present.entries.end() && now->history == history &&
                         now->progress.settled && shard.settled;
    if (now != present.entries.end()) shard.after = now->progress.after;
    shard.sent = 0;
    if (!goes_on) {
      shard.settled.reset();
      continue;
    }
    const replication::Position& reached = now->progress.settled->at;
    shard.settled->at.replid = reached.replid;
    if (const std::int64_t sent = std::max(reached.offset, now->progress.sent);
        sent > shard.settled->at.offset)
      shard.sent = sent;
  }
  return progress;
}

bool Copier::is_drained() const {
  if (!drain_offset_ || !unsure_.is_empty() || backlog() > 0 || output_->may_doubt()) return false;
  const Follower& follower = shards_.front().follower();
  return follower.position() && follower.offset() >= *drain_offset_;
}

void Copier::send() {
  if (sending_since_) return;
  const bool is_last = is_drained();
  const bool is_due = on_stopped_ || is_last || loop_.now() - noted_at_ >= kNotePeriod;
  if (output_->size() == 0 && !is_due) return;
  Mark mark = present();
  if (!output_->may_doubt()) add_mark(mark);
  Progress progress = settle(mark);
  const auto is_settled = [](const ShardProgress& shard) { return shard.settled.has_value(); };
  const bool must_note =
      is_due && std::ranges::any_of(progress.shards, is_settled) && progress != noted_;
  if (output_->size() == 0 && !must_note && !is_last) {
    for (const auto& [reached, history] : mark.entries)
      if (reached.settled) find(reached.name)->on_delivered(reached.settled->at.offset);
    if (!on_stopped_) return;
    const bool is_exact = marks_.size() == 1 && std::ranges::none_of(shards_, &Shard::is_repeating);
    if (is_exact) output_->finish();
    is_over_ = true;
    return on_stopped_();
  }
  if (must_note) {
    noted_ = progress;
    noted_at_ = loop_.now();
  }
  sending_since_ = loop_.now();
  is_draining_last_ = is_last;
  if (is_last) is_over_ = true;
  output_->send(std::move(progress), must_note,
                [this, mark = std::move(mark)](bool is_checked) mutable {
                  on_sent(std::move(mark), is_checked);
                });
}

void Copier::on_sent(Mark mark, bool is_checked) {
  CHECK(sending_since_);
  sending_since_.reset();
  ++delivered_;
  for (const auto& [reached, history] : mark.entries)
    if (Shard* const shard = find(reached.name);
        shard != nullptr && shard->history() == history && reached.settled)
      shard->on_delivered(reached.settled->at.offset);
  if (is_checked) add_mark(std::move(mark));
  if (std::exchange(is_draining_last_, false)) {
    is_over_ = unsure_.is_empty();  // otherwise a command has failed
    if (is_over_) return on_drained_();
  }
  wake();
}

void Copier::drain(Task done) {
  CHECK(shards_.size() == 1 && layout_->slots == 0 && !on_drained_);
  on_drained_ = std::move(done);
  shards_.front().ask_offset([this](const Result<std::int64_t>& offset) {
    if (!offset) return on_fatal_error(offset.error());
    drain_offset_ = *offset;
    wake();
  });
}

void Copier::stop(Task done) {
  on_stopped_ = std::move(done);
  for (Shard& shard : shards_) shard.stop();
  wake();
}

std::vector<std::string> Copier::troubles() const {
  std::vector<std::string> all;
  if (!target_trouble_.empty()) {
    all.push_back(target_trouble_);
  } else if (sending_since_ && loop_.now() - *sending_since_ > kDeliveryMax) {
    all.push_back(fmt::format("the target has not accepted any changes for more than {} seconds",
                              kDeliveryMax / 1s));
  }
  if (parked_since_ && loop_.now() - *parked_since_ > kDeliveryMax)
    all.emplace_back("changes are waiting for a slot that is migrating or has no owner");
  for (const Shard& shard : shards_)
    if (const std::string trouble = shard.trouble(); !trouble.empty())
      all.push_back(shard.name().empty() ? trouble : "shard " + shard.name() + ": " + trouble);
  return all;
}

}  // namespace banyan::changes
