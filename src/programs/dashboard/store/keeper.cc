#include "programs/dashboard/store/keeper.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "json/reader.h"
#include "json/writer.h"
#include "programs/dashboard/store/job_records.h"

namespace banyan::dashboard {
namespace {

constexpr Bytes kActivity = "activity/";  // "activity/1767225600000-17": the time, the number

std::vector<Records::const_iterator> find_entries(const Records& records) {
  std::vector<Records::const_iterator> found;
  for (auto each = records.lower_bound(std::string(kActivity));
       each != records.end() && each->first.starts_with(kActivity); ++each)
    found.push_back(each);
  return found;
}

// Two dashboards see one event at slightly different times.
constexpr UnixMs kSameEvent = 10'000;

bool is_among(const std::deque<Activity::Entry>& entries, const Activity::Entry& wanted) {
  return std::ranges::any_of(entries, [&](const Activity::Entry& each) {
    return each.text == wanted.text && std::abs(each.time - wanted.time) < kSameEvent;
  });
}

std::deque<Activity::Entry> read_activity(const Records& records) {
  std::deque<Activity::Entry> entries;
  for (const auto& each : find_entries(records))
    if (const auto record = json::read(each->second))
      entries.push_back({.number = 0,
                         .time = json::member(*record, "time").integer,
                         .text = json::member(*record, "text").text,
                         .user = json::member(*record, "user").text,
                         .restore_time = json::member(*record, "restore_time").integer,
                         .pattern = json::member(*record, "pattern").text});
  return entries;
}

std::string write_record(const Activity::Entry& entry) {
  if (entry.user.empty()) return json::write_object({{"time", entry.time}, {"text", entry.text}});
  return json::write_object({{"time", entry.time},
                             {"text", entry.text},
                             {"user", entry.user},
                             {"restore_time", entry.restore_time},
                             {"pattern", entry.pattern}});
}

}  // namespace

// Every dashboard sees the events of the nodes itself, but not what users do at the others.
void Keeper::follow_actions() {
  const UnixMs before = followed_;
  for (Activity::Entry& stored : read_activity(store_.records())) {
    if (stored.user.empty() || stored.time <= before) continue;
    followed_ = std::max(followed_, stored.time);
    const bool is_known = std::ranges::any_of(activity_.entries(), [&](const auto& each) {
      return each.time == stored.time && each.text == stored.text;
    });
    if (!is_known) activity_.report(std::move(stored));
  }
}

void Keeper::refresh() {
  const bool is_first = !std::exchange(has_restored_, true);
  const bool leads = store_.leads();
  const bool has_led = std::exchange(was_leading_, leads);
  if (is_first) {
    activity_.restore(read_activity(store_.records()));
    on_restored_();
  }
  if (has_led && leads) return;
  std::deque<Jobs::Job> jobs = read_jobs(store_.records());
  if (!leads) {
    follow_actions();
    return jobs_.follow(std::move(jobs));
  }
  jobs_.take_up(std::move(jobs));
  // Events that happened while there was no leader are persisted too, except for those that the
  // previous leader has already stored.
  const std::deque<Activity::Entry> stored = read_activity(store_.records());
  kept_ = 0;
  for (const Activity::Entry& entry : activity_.entries())
    if (!stored.empty() && (entry.time <= stored.back().time || is_among(stored, entry)))
      kept_ = entry.number;
  keep_activity();
}

void Keeper::keep_job(const Jobs::Job& job, Store::OnDone on_done) {
  std::vector<Store::Change> changes = {{job_name(job.number), write_job(job)}};
  const Records& records = store_.records();
  if (!records.contains(plan_name(job.number))) {  // a new job may have displaced an old one
    changes.push_back({plan_name(job.number), write_plan(job.plan)});
    for (const Jobs::Job& each : read_jobs(records)) {
      if (jobs_.has(each.number)) continue;
      changes.push_back({job_name(each.number), std::nullopt});
      changes.push_back({plan_name(each.number), std::nullopt});
    }
  }
  store_.write(std::move(changes), std::move(on_done));
}

void Keeper::keep_activity() {
  if (!store_.leads()) return;
  std::vector<Store::Change> changes;
  for (const Activity::Entry& entry : activity_.entries())
    if (entry.number > kept_)
      changes.push_back(
          {fmt::format("{}{}-{}", kActivity, entry.time, entry.number), write_record(entry)});
  if (changes.empty()) return;
  const std::uint64_t before = std::exchange(kept_, activity_.entries().back().number);
  const auto stored = find_entries(store_.records());
  const std::size_t count = stored.size() + changes.size();
  for (std::size_t i = 0; i < stored.size() && count - i > Activity::kEntriesMax; ++i)
    changes.push_back({stored[i]->first, std::nullopt});
  for (std::size_t i = 0; i < changes.size(); i += Store::kChangesMax) {
    const auto first = changes.begin() + static_cast<std::ptrdiff_t>(i);
    const auto size = std::min(Store::kChangesMax, changes.size() - i);
    store_.write({first, first + static_cast<std::ptrdiff_t>(size)},
                 [this, before](const Result<>& done) {
                   if (!done) kept_ = std::min(kept_, before);  // the next call tries again
                 });
  }
}

}  // namespace banyan::dashboard
