#include "programs/backup/recording/recorder.h"

#include <algorithm>
#include <ranges>

namespace banyan::backup {
namespace {

constexpr Duration kRecorderTick = 50ms, kRoundPeriod = 250ms;
constexpr std::size_t kSegmentBytes = std::size_t{4} << 20;
constexpr std::size_t kWaitingBytesMax = 6 * kSegmentBytes;
constexpr std::size_t kWaitingRoundsMax = 1h / kRoundPeriod, kSegmentPointsMax = 1000;

}  // namespace

Recorder::Recorder(const Repository& repository, WriterClaim& claim, Settings settings, Start start,
                   Listener listener)
    : repository_(repository),
      loop_(repository.env.main_loop()),
      settings_(std::move(settings)),
      listener_(std::move(listener)),
      writer_(claim.number()),
      start_(std::move(start)),
      last_(start_.last),
      point_made_at_(loop_.now()),
      open_{.segment = {.number = start_.segment}},
      outbox_(repository, claim,
              {.on_stored =
                   [this](const Outbox::Parcel& parcel) {
                     if (!parcel.segment.points.empty())
                       stored_until_ = parcel.segment.points.back().earliest;
                     if (parcel.description) listener_.on_backup(*parcel.description);
                     wake();
                   },
               .on_failure = listener_.on_store_failure,
               .on_claim_lost = listener_.on_claim_lost,
               .make_news = listener_.make_news,
               .on_requests = listener_.on_requests}),
      packers_{Errands(loop_), Errands(loop_)} {
  source_ = changes::watch_source({repository.env, *this, settings_.source, false,
                                   [this](const std::string& text) { say(text); }});
  tick_timer_ = loop_.call_at(loop_.now(), [this] { tick(); });
}

Recorder::~Recorder() {
  loop_.cancel(tick_timer_);
  loop_.cancel(step_timer_);
}

// ---- The shards.

void Recorder::begin(changes::Layout layout) {
  layout_ = std::move(layout);
  const Start start = std::exchange(start_, {});
  if (!start.backup || start.backup->slots != layout_->slots) return;
  backup_ = start.backup->id;
  const auto latest_first = start.stretches | std::views::reverse;
  for (const Base& stored : start.backup->bases) {
    const auto base = backup_bases_.emplace_back(std::make_shared<Base>(stored));
    bases_.push_back(base);
    const auto stretch = std::ranges::find(latest_first, base->timeline, &Stretch::timeline);
    if (stretch != latest_first.end())
      shards_.try_emplace(base->shard, repository_.env, static_cast<Owner&>(*this),
                          settings_.source.login, *layout_, base->shard,
                          ShardRecorder::Resumed{base, stretch->to, stretch->slots});
  }
}

void Recorder::follow(const std::string& shard, const Address& primary) {
  if (is_closed_) return;
  const auto [place, is_new] =
      shards_.try_emplace(shard, repository_.env, static_cast<Owner&>(*this),
                          settings_.source.login, *layout_, shard, std::nullopt);
  place->second.follow(primary);
  if (is_new) asks_at_ = {};
}

// Keeps the last writes of the shard, because later points may need them.
void Recorder::drop(const std::string& shard) {
  const auto gone = shards_.find(shard);
  if (gone == shards_.end()) return;
  say("shard " + shard + " no longer exists");
  gone->second.take_stretches(open_.segment.stretches);
  shards_.erase(gone);
}

std::vector<changes::ShardProgress> Recorder::known_shards() const {
  std::vector<changes::ShardProgress> known;
  for (const auto& [name, shard] : shards_) known.push_back({.name = name, .slots = shard.slots()});
  return known;
}

bool Recorder::is_stuck() const {
  return lacks_points() || std::ranges::any_of(shards_, [](const auto& each) {
           return !each.second.trouble().empty();
         });
}

std::unique_ptr<BaseUpload> Recorder::begin_base(const ShardRecorder& shard) {
  const UnixMs now = loop_.unix_ms();
  const auto base = std::make_shared<Base>(
      Base{.object = base_name(now, {writer_, ++base_count_}, repository_.keys),
           .shard = shard.name(),
           .time = now});
  if (const std::string& error = shard.lookout().series_error(); !error.empty())
    say("warning: the settings ts-* of the source cannot be read, so its writes to time series can "
        "be restored only if they have their defaults: " +
        error);
  ++base_counts_[shard.name()];
  bases_.push_back(base);
  return std::make_unique<BaseUpload>(repository_, packers_.at(base_count_ % packers_.size()), base,
                                      shard.lookout().memory_bytes(), [this] { wake(); });
}

void Recorder::on_foreign(const std::string& what) {
  constexpr std::size_t kNamedMax = 20;
  if (foreign_.size() < kNamedMax && foreign_.insert(what).second)
    say("warning: " + what + " cannot be restored, because Banyan lacks support for that");
}

void Recorder::retry_now() {
  outbox_.retry_now();
  for (auto& [name, shard] : shards_) shard.retry_now();
}

void Recorder::on_base_failed(const Error& why) {
  if (why.code() != Errc::closed) listener_.on_store_failure(why);
}

std::set<std::string> Recorder::bases_in_use() {
  std::erase_if(bases_, [](const std::weak_ptr<const Base>& base) { return base.expired(); });
  std::set<std::string> names;
  for (const std::weak_ptr<const Base>& base : bases_) names.insert(base.lock()->object);
  return names;
}

// ---- Each step.

void Recorder::wake() {
  if (step_timer_ != TimerId::none) return;
  step_timer_ = loop_.call_at(loop_.now(), [this] {
    step_timer_ = TimerId::none;
    step();
  });
}

void Recorder::tick() {
  tick_timer_ = loop_.call_after(kRecorderTick, [this] { tick(); });
  outbox_.tick();
  for (auto& [name, shard] : shards_) {
    const auto snapshots =
        std::ranges::count_if(shards_ | std::views::values, &ShardRecorder::is_taking_snapshot);
    shard.tick(last_stale_, std::cmp_less(snapshots, packers_.size()) && !stop_asked_);
    is_outdated_ = is_outdated_ || shard.lookout().has_become_sharded();
  }
  if (loop_.now() >= asks_at_) begin_round();
  wake();
}

std::size_t Recorder::waiting_bytes() const {
  std::size_t bytes = outbox_.waiting_bytes();
  for (const auto& [name, shard] : shards_) bytes += shard.waiting_bytes();
  return bytes;
}

void Recorder::step() {
  constexpr Duration kLastPointPatience = 1500ms;
  if (is_closed_) return;
  const std::size_t room = waiting_bytes() < kWaitingBytesMax ? kSegmentBytes : 0;
  for (auto& [name, shard] : shards_) shard.advance(open_.segment.number, room);
  place_rounds();
  const Instant now = loop_.now();
  is_closed_ = (settings_.ends_with_first_backup && backup_ != 0) ||
               (stop_asked_ && (last_point_time_ >= stop_asked_->first ||
                                now >= stop_asked_->second + kLastPointPatience));
  const bool is_full = waiting_bytes() - outbox_.waiting_bytes() >= kSegmentBytes ||
                       open_.segment.points.size() >= kSegmentPointsMax;
  // While uploads lag, the open segment grows, so that small segments do not pile up.
  const bool is_due = outbox_.is_empty() && (now >= closes_at_ || open_.description);
  if (is_closed_ || is_full || is_due) close_segment();
  if (is_full) wake();
  if (is_closed_) shards_.clear();
}

void Recorder::stop() {
  if (stop_asked_) return;
  stop_asked_ = {loop_.unix_ms(), loop_.now()};
  asks_at_ = {};
}

// ---- Points.

void Recorder::begin_round() {
  end_round();
  asks_at_ = loop_.now() + kRoundPeriod - kRecorderTick / 2;
  for (auto& [name, shard] : shards_)
    shard.ask(report_, [this] {
      is_round_open_ = true;
      const auto is_busy = [](const auto& each) { return each.second.lookout().is_busy(); };
      if (std::ranges::none_of(shards_, is_busy)) end_round();
    });
}

void Recorder::end_round() {
  if (!std::exchange(is_round_open_, false)) return;
  if (rounds_.size() == kWaitingRoundsMax) rounds_.pop_front();
  Sightings& sightings = rounds_.emplace_back();
  for (const auto& [name, shard] : shards_)
    if (shard.lookout().sighting()) sightings[name] = *shard.lookout().sighting();
  wake();
}

void Recorder::place_rounds() {
  for (; !rounds_.empty(); rounds_.pop_front()) {
    const Sightings& sightings = rounds_.front();
    for (const auto& [name, sighting] : sightings)
      if (shards_.contains(name) && shards_.at(name).is_behind(sighting)) return;
    if (std::ranges::all_of(shards_,
                            [&](auto& each) { return each.second.can_renew(last_stale_); }))
      for (auto& [name, shard] : shards_) shard.renew();
    Round round;
    for (auto& [name, shard] : shards_) {
      const auto found = sightings.find(name);
      if (const auto& placed =
              shard.place(found != sightings.end() ? std::optional(found->second) : std::nullopt))
        round.push_back(*placed);
    }
    take_round(std::move(round));
  }
}

void Recorder::take_round(Round round) {
  if (earlier_ && follows(round, *earlier_)) {
    const Round earlier = *std::exchange(earlier_, std::nullopt);
    add_point(earlier, make_point(earlier, round));
  }
  if (!has_moving_slots(round)) {
    earlier_.reset();
    add_point(round, make_point(round, round));
  } else if (!earlier_) {
    earlier_ = std::move(round);
  }
}

void Recorder::add_point(const Round& round, Result<Point> point) {
  point_trouble_ = point ? "" : point.error().describe();
  if (!point || (settings_.ends_with_first_backup && (backup_ != 0 || !point->is_exact()))) return;
  std::vector<std::shared_ptr<const Base>> bases;
  for (const PlacedSighting& each : round) bases.push_back(each.base);
  if (bases == backup_bases_ && layout_->slots != 0) count_moved_keys_once(*point, last_->point);
  std::vector<Point>& points = open_.segment.points;
  if (bases == backup_bases_ && !points.empty() && *point == points.back()) return;
  const TimeRange served = open_.segment.serves();
  const bool leaves_gap = point->is_exact() && served.to != 0 &&
                          !served.is_continued_by({point->latest, point->serves_until()});
  if (leaves_gap || (bases != backup_bases_ && !points.empty())) close_segment();
  if (bases != backup_bases_) {
    begin_backup(round, *point);
    open_.bases = backup_bases_ = std::move(bases);
  }
  CHECK(last_.has_value());
  last_->point = *point;
  open_.segment.points.push_back(*point);
  point_made_at_ = loop_.now();
  last_point_time_ = point->earliest;
}

void Recorder::begin_backup(const Round& round, const Point& point) {
  backup_ = point.latest == backup_ ? backup_ + 1 : point.latest;
  RecordedState next{{backup_, settings_.source_name, layout_->slots, open_.segment.number}, point};
  for (const PlacedSighting& each : round) {
    Base& base = next.backup.bases.emplace_back(*each.base);
    base.replication_id = each.sighting.position.replid;
    base.run_id = each.sighting.run_id;
    base.series_settings = each.sighting.series_settings;
  }
  if (last_) next.backup.open_break = find_break(*last_, next);
  if (next.backup.open_break) say("warning: " + break_text(*next.backup.open_break));
  open_.description = next.backup;
  last_ = std::move(next);
}

void Recorder::close_segment() {
  Segment& segment = open_.segment;
  closes_at_ = loop_.now() + settings_.segment_period;
  // A segment without points or writes is skipped, but the stretches must continue where the last
  // stored segment ended.
  const bool has_writes = waiting_bytes() > outbox_.waiting_bytes() || !segment.stretches.empty();
  if (segment.points.empty() && !has_writes) return;
  for (auto& [name, shard] : shards_) shard.take_stretches(segment.stretches);
  segment.last = segment.number;
  segment.backup = backup_;
  Outbox::Parcel next{.segment = {.number = segment.number + 1}};
  outbox_.add(std::exchange(open_, std::move(next)));
}

// ---- Queries.

std::uint64_t Recorder::most_snapshots_of_a_shard() const {
  return base_counts_.empty() ? 0 : std::ranges::max(base_counts_ | std::views::values);
}

std::optional<std::pair<std::uint64_t, std::uint64_t>> Recorder::snapshot_progress() const {
  std::pair<std::uint64_t, std::uint64_t> keys;
  bool is_under_way = false;
  for (const auto& [name, shard] : shards_) {
    is_under_way = is_under_way || shard.is_taking_snapshot();
    keys.first += shard.can_renew(last_stale_) ? shard.lookout().keys() : shard.snapshot_keys();
    keys.second += shard.lookout().keys();
  }
  return is_under_way ? std::optional(keys) : std::nullopt;
}

std::optional<OtherClock> Recorder::source_clock() const {
  std::optional<OtherClock> slowest;
  for (const auto& [name, shard] : shards_)
    if (const auto& clock = shard.lookout().clock();
        clock && (!slowest || clock->now() < slowest->now()))
      slowest = clock;
  return slowest;
}

bool Recorder::lacks_points() const {
  constexpr Duration kPointPatience = 3s;
  return std::ranges::all_of(shards_ | std::views::values, &ShardRecorder::has_base) &&
         !point_trouble_.empty() && loop_.now() - point_made_at_ > kPointPatience;
}

std::vector<std::string> Recorder::troubles() const {
  std::vector<std::string> all;
  if (!outbox_.trouble().empty()) all.push_back(outbox_.trouble());
  if (!source_->trouble().empty()) all.push_back(source_->trouble());
  for (const auto& [name, shard] : shards_)
    if (const std::string trouble = shard.trouble(); !trouble.empty())
      all.push_back(name.empty() ? trouble : "shard " + name + ": " + trouble);
  if (all.empty() && lacks_points())
    all.push_back("no time can be restored at present, because " + point_trouble_);
  return all;
}

}  // namespace banyan::backup
