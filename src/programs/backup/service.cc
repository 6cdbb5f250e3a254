#include "programs/backup/service.h"

#include <fmt/core.h>

#include "programs/backup/actions.h"
#include "programs/backup/store/times.h"

namespace banyan::backup {
namespace {

constexpr Duration kServiceTick = 20ms, kUpkeepPause = 60s;
constexpr UnixMs kNewBackupPauseMs = 600'000;     // after one that was damaged
constexpr UnixMs kBackupGraceMs = 2 * 3'600'000;  // for taking and verifying a scheduled backup

// Verifies a backup. If it is intact, what has expired is removed.
Result<Verdict> keep_up(const Repository& repository, const Backup& backup,
                        const RetentionRule& rule) {
  TRY(Catalog catalog, read_catalog(repository.destination));
  TRY(const Verdict verdict, verify_backup(repository, catalog, backup));
  const Mark mark = catalog.marks[backup.id] = verdict.marks.at(backup.id);
  TRY_DO(set_mark(repository.destination, backup.id, mark));
  if (mark != Mark::verified) return verdict;
  repository.console.say(fmt::format("the backup of {} is verified", time_text(backup.id)));
  for (const std::string& what : verdict.foreign)
    repository.console.say(
        fmt::format("{} cannot be restored, because Banyan lacks support for that", what));
  // Some buckets forbid deletions, and that must not make the backup count as bad.
  if (const Result<> kept = apply_retention(repository, catalog, rule); !kept) {
    if (rule.keeps_from) return std::unexpected(Error(kept.error()).in("remove old backups"));
    repository.console.say("unused objects cannot be removed: " + kept.error().describe());
  }
  return verdict;
}

}  // namespace

Service::Service(const Repository& repository, const CommandLine& told, WriterClaim& claim,
                 const Catalog& catalog, client::Deployment source, Start start,
                 std::function<void(Result<>)> on_end)
    : repository_(repository),
      told_(told),
      loop_(repository.env.main_loop()),
      on_end_(std::move(on_end)),
      began_at_(loop_.unix_ms()),
      newest_(start.backup),
      pages_(loop_, [this] { return status(); }),
      recorder_(repository, claim,
                {.source = std::move(source),
                 .source_name = told.servers_name,
                 .segment_period = std::chrono::seconds(told.segment_seconds),
                 .ends_with_first_backup = is_single()},
                std::move(start), recorder_listener()),
      upkeep_(loop_) {
  for (const Backup& backup : catalog.backups)
    if (catalog.mark_of(backup.id) == Mark::verified && catalog.check_objects(backup))
      verified_base_time_ = backup.oldest_base_time();
  if (const std::vector<TimeRange> ranges = catalog.ranges(); !ranges.empty())
    stored_until_ = ranges.back().to - kPrecisionMs;
  if (told.schedule)
    renews_at_ = told.schedule->next_after(newest_ ? newest_->oldest_base_time() : began_at_);
  if (newest_) newest_mark_ = catalog.mark_of(newest_->id);
  if (const Result<> listens = told.metrics ? pages_.start(*told.metrics) : Result<>(); !listens) {
    end(listens);
    return;
  }
  tick();
}

Service::~Service() { loop_.cancel(timer_); }

void Service::end(Result<> result) {
  if (!on_end_) return;
  progress_.reset();
  if (result || result.error().code() != Errc::need_more) repository_.console.is_stopping = true;
  std::exchange(on_end_, nullptr)(std::move(result));
}

Recorder::Listener Service::recorder_listener() {
  return {.on_backup = [this](const Backup& backup) { on_backup(backup); },
          .on_store_failure =
              [this](const Error& why) {
                if (is_single()) end(std::unexpected(why));
              },
          .on_claim_lost = [this](const Error& why) { end(std::unexpected(why)); }};
}

// ---- Backups.

void Service::on_backup(const Backup& backup) {
  progress_.reset();
  newest_ = backup;
  const std::string text =
      fmt::format("backup of {} is stored: {}", time_text(backup.id), summary_of(backup));
  if (!is_single()) {
    repository_.console.say("the " + text);
  } else if (const Result<> printed = print_result("The " + text + ".\n");
             !printed || !told_.keep_ms) {
    return end(printed);
  }
  newest_mark_ = Mark::none;
  upkeep_at_ = {};
}

void Service::begin_upkeep() {
  is_in_upkeep_ = true;
  RetentionRule rule{.last_base = recorder_.last_base(), .in_use = recorder_.bases_in_use()};
  if (told_.keep_ms) rule.keeps_from = loop_.unix_ms() - *told_.keep_ms;
  upkeep_.add([this, backup = *newest_, rule] { return keep_up(repository_, backup, rule); },
              [this, backup = *newest_](const Result<Verdict>& verdict) {
                is_in_upkeep_ = false;
                on_upkeep(backup, verdict);
              });
}

void Service::on_upkeep(const Backup& backup, const Result<Verdict>& verdict) {
  upkeep_trouble_ = !verdict ? verdict.error().describe()
                    : !verdict->damage.empty()
                        ? "the verification of the backup has failed: " + *verdict->damage.begin()
                        : "";
  if (is_single()) return end(upkeep_trouble_.empty() ? Result<>() : fail(upkeep_trouble_));
  if (verdict && verdict->damage.empty()) verified_base_time_ = backup.oldest_base_time();
  if (backup.id != newest_->id) return;
  upkeep_at_ = loop_.now() + kUpkeepPause;
  if (verdict) newest_mark_ = verdict->marks.at(backup.id);
  if (newest_mark_ == Mark::damaged)
    renews_at_ = std::min(renews_at_, backup.id + kNewBackupPauseMs);
}

// Somebody may have removed an object, or a verification may have found one damaged. The log would
// then be useless from there on, so a new backup is taken.
void Service::check_destination() {
  is_in_upkeep_ = true;
  upkeep_.add(
      [this, backup = *newest_]() -> Result<> {
        TRY(const Catalog catalog, read_catalog(repository_.destination));
        return catalog.check_continuable(backup);
      },
      [this, id = newest_->id](const Result<>& checked) {
        is_in_upkeep_ = false;
        if (id != newest_->id) return;
        upkeep_at_ = loop_.now() + kUpkeepPause;
        upkeep_trouble_ =
            checked ? "" : "the check of the destination has failed: " + checked.error().describe();
        if (checked || !is_damage(checked.error())) return;
        newest_mark_ = Mark::damaged;
        renews_at_ = 0;
      });
}

// ---- Each tick.

void Service::tick() {
  constexpr std::uint64_t kSnapshotsPerShardMax = 6;
  if (!on_end_) return;
  timer_ = loop_.call_after(kServiceTick, [this] { tick(); });
  const Status now = status();
  watch_troubles(now.troubles);
  if (repository_.console.is_stopping) {
    if (is_single()) return end(fail(Errc::closed, "interrupted"));
    recorder_.stop();
    if (recorder_.has_stopped()) return end({});
    if (repository_.console.is_overdue) return end(fail("the last writes could not be stored"));
    return;
  }
  if (recorder_.is_outdated()) {
    recorder_.stop();
    if (recorder_.has_stopped())
      end(fail(Errc::need_more, "the source now consists of sharded groups"));
    return;
  }
  if (is_single() && !newest_ && recorder_.most_snapshots_of_a_shard() > kSnapshotsPerShardMax)
    return end(fail("the source has repeatedly aborted its snapshot; its log may say why"));
  if (!is_single()) {
    if (const UnixMs time = loop_.unix_ms(); time >= renews_at_) {
      // A backup that is still under way must not be restarted, or it might never end.
      if (newest_ && newest_->oldest_base_time() >= renewed_at_) {
        recorder_.renew_bases(time);
        renewed_at_ = time;
      }
      renews_at_ = told_.schedule->next_after(time);
    }
    recorder_.set_report(now.report);
  }
  if (newest_ && !is_in_upkeep_ && loop_.now() >= upkeep_at_) {
    if (newest_mark_ == Mark::none) begin_upkeep();
    if (newest_mark_ == Mark::verified) check_destination();
  }
  show_progress();
}

void Service::show_progress() {
  const auto keys = recorder_.snapshot_progress();
  if (!keys) return progress_.reset();
  if (!progress_) progress_.emplace(repository_.console, "taking a full backup", 0);
  progress_->set(keys->first, keys->second);
}

// A problem is logged when it appears, and again each minute while it lasts.
void Service::watch_troubles(const std::vector<std::string>& troubles) {
  constexpr Duration kRepeatPause = 60s, kSinglePatience = 15s;
  const Instant now = loop_.now();
  std::erase_if(logged_, [&](const auto& each) { return now - each.second >= kRepeatPause; });
  for (const std::string& trouble : troubles)
    if (logged_.try_emplace(trouble, now).second) repository_.console.say(trouble);
  if (!troubles.empty()) {
    if (!troubled_since_) troubled_since_ = now;
    if (is_single() && !newest_ && now - *troubled_since_ > kSinglePatience)
      end(fail("giving up: " + troubles.front()));
  } else if (std::exchange(troubled_since_, std::nullopt)) {
    repository_.console.say("the problem is resolved; continuing");
    logged_.clear();
  }
}

Status Service::status() const {
  Status status{.verified_base_time = verified_base_time_,
                .stored_until = std::max(stored_until_, recorder_.stored_until()),
                .waiting_bytes = recorder_.waiting_bytes(),
                .snapshots = recorder_.count_snapshots(),
                .troubles = recorder_.troubles()};
  if (!upkeep_trouble_.empty()) status.troubles.push_back(upkeep_trouble_);
  const UnixMs now = loop_.unix_ms();
  const UnixMs base_time = verified_base_time_ != 0 ? verified_base_time_ : began_at_;
  const UnixMs log_time = status.stored_until != 0 ? status.stored_until : began_at_;
  const UnixMs due = verified_base_time_ != 0 && told_.schedule
                         ? told_.schedule->next_after(base_time)
                         : base_time;
  status.report = {.base_age_s = std::max<UnixMs>(now - base_time, 0) / 1000,
                   .base_age_max_s = (due + kBackupGraceMs - base_time) / 1000,
                   .log_age_s = std::max<UnixMs>(now - log_time, 0) / 1000};
  return status;
}

}  // namespace banyan::backup
