// The command restore.
#include <fmt/core.h>

#include "base/amounts.h"
#include "json/writer.h"
#include "programs/backup/actions.h"
#include "programs/backup/restoring/directory_target.h"
#include "programs/backup/restoring/live_target.h"
#include "programs/backup/store/breaks.h"
#include "programs/backup/store/times.h"

namespace banyan::backup {
namespace {

void warn_of_stale_shards(Console& console, const Plan& plan) {
  for (std::size_t i = 0; i < plan.point.shards.size(); ++i) {
    const Point::Shard& shard = plan.point.shards[i];
    if (shard.time + kPrecisionMs >= plan.point.latest) continue;
    if (plan.backup->slots != 0 && shard.slots.empty()) continue;
    const std::string& name = plan.backup->bases[i].shard;
    console.say(fmt::format("{} was last recorded at {}, and is restored as of that time",
                            name.empty() ? "the source" : "shard " + name, time_text(shard.time)));
  }
}

std::string result_as_text(const CommandLine& told, const Plan& plan, const Extracted& totals,
                           std::uint64_t keys, Bytes place) {
  std::string text = fmt::format(
      "{} {}{} as of {} into {}.\n", told.is_dry ? "Would restore" : "Restored",
      counted(keys, "key"),
      totals.functions == 0
          ? ""
          : " and " + counted(totals.functions, "function library", "function libraries"),
      time_text(plan.point.latest), place);
  if (totals.expired > 0)
    text += fmt::format("{} expired since then; --shift-expiry restores expired keys.\n",
                        counted(totals.expired, "key has", "keys have"));
  if (totals.strays > 0)
    text += fmt::format(
        "{} keys were left out, because they were in a shard that did not own their slot.\n",
        totals.strays);
  return text;
}

std::string result_as_json(const Plan& plan, const Extracted& totals, const LiveOutcome& outcome) {
  return json::write_object({{"time", time_text(plan.point.latest)},
                             {"time_ms", plan.point.latest},
                             {"exact", plan.point.is_exact()},
                             {"keys", totals.keys},
                             {"functions", totals.functions},
                             {"expired", totals.expired},
                             {"strays", totals.strays},
                             {"left_out", totals.left_out},
                             {"existing", outcome.existing.count},
                             {"existing_examples", outcome.existing.examples},
                             {"evicted", outcome.evicted_keys},
                             {"gone", outcome.gone.count}}) +
         "\n";
}

Result<> report(const CommandLine& told, const Extracted& totals, Bytes result) {
  TRY_DO(print_result(result));
  if (totals.keys == 0 && told.extraction.is_partial())
    return fail(told.extraction.slots.empty() ? "no key matches --key and --database"
                                              : "no key of these slots is selected");
  if (totals.left_out == 0) return {};
  return fail(fmt::format("{} keys and commands were left out", totals.left_out));
}

Result<> restore_to_directory(const Repository& repository, const CommandLine& told,
                              const Plan& plan) {
  DirectoryTarget target(repository.env, repository.console,
                         {told.directory, told.file_name, told.replaces, told.is_dry});
  TRY_DO(target.open());
  ExtractionOptions options = told.extraction;
  options.temporary_directory = told.is_dry ? temporary_directory() : told.directory;
  TRY(const Extracted totals, extract(repository, plan, options, target));
  return report(told, totals, result_as_text(told, plan, totals, totals.keys, target.path()));
}

Result<> report_existing(const CommandLine& told, const Tally& existing) {
  if (existing.count == 0 || (told.prints_json && (told.is_dry || told.keeps_existing))) return {};
  if (told.is_dry)
    return print_result(
        fmt::format("{} keys or libraries exist and would be {} ({}).\n", existing.count,
                    told.replaces ? "overwritten" : "left as they are", existing.examples));
  const std::string text = fmt::format("{} keys or libraries exist and were left as they are ({})",
                                       existing.count, existing.examples);
  if (told.keeps_existing) return print_result(text + ".\n");
  return fail(text + "; --replace overwrites them, and --keep-existing accepts this result");
}

Result<> report_losses(Console& console, const CommandLine& told, const LiveOutcome& outcome) {
  if (outcome.left_out.count > 0)
    console.say(fmt::format("the target has refused {} keys or libraries ({})",
                            outcome.left_out.count, outcome.left_out.examples));
  if (outcome.evicted_keys > 0)
    console.say("the target has evicted " + counted(outcome.evicted_keys, "key"));
  if (outcome.gone.count == 0) return {};
  const std::string text =
      fmt::format("{} of the {} written keys are no longer in the target ({})", outcome.gone.count,
                  outcome.keys_written, outcome.gone.examples);
  if (!told.allows_eviction)
    return fail(text +
                "; unless clients have deleted them, they were evicted or lost in a failover");
  console.say(text);
  return {};
}

Result<> restore_to_servers(const Repository& repository, const CommandLine& told,
                            const Plan& plan) {
  TRY_IN(const Shape shape, find_shape(repository.env, *told.servers), told.servers_name);
  ExtractionOptions options = told.extraction;
  options.temporary_directory = temporary_directory();
  options.target_clock = shape.clock;
  const LiveOptions manner{told.replaces, told.allows_eviction, options.is_best_effort};
  Servers servers(repository.env, shape.deployment);
  TargetCheck check(servers, repository.console, manner);
  TRY_DO(check.begin(shape));
  LiveTarget target(repository, servers, check, manner, options);
  Result<Extracted> totals = told.is_dry ? extract(repository, plan, options, check)
                                         : extract(repository, plan, options, target, &check);
  if (!totals && target.has_begun())
    repository.console.say(fmt::format(
        "the target may already have some of the keys; after you have fixed the following error, "
        "repeat the command with {}--keep-existing or --replace",
        plan.point.is_exact() ? "--until " + time_text(plan.point.latest) + " and " : ""));
  TRY_DO(totals);
  const std::uint64_t kept = told.replaces ? 0 : check.existing_keys();
  const LiveOutcome outcome =
      told.is_dry ? LiveOutcome{totals->keys - kept, check.existing()} : target.outcome();
  totals->left_out += outcome.left_out.count;
  const Result<> reported =
      report(told, *totals,
             told.prints_json
                 ? result_as_json(plan, *totals, outcome)
                 : result_as_text(told, plan, *totals, outcome.keys_written - outcome.gone.count,
                                  told.servers_name));
  TRY_DO(report_losses(repository.console, told, outcome));
  TRY_DO(reported);
  return report_existing(told, outcome.existing);
}

// After a loss of data, the latest state is rarely the one that the user wants.
Result<> check_history(Console& console, const CommandLine& told, const Catalog& catalog,
                       const Plan& plan) {
  const std::optional<Break>& found = plan.backup->open_break;
  const std::optional<UnixMs> before = found ? last_time_before(*found, catalog) : std::nullopt;
  if (!before) return {};
  const RecordedState state{*plan.backup, plan.point};
  const std::string text = fmt::format(
      "{}, and had {} at {}; --until {} restores the last state before that break",
      break_text(*found), state.keys(), time_text(plan.point.latest), time_text(*before));
  if (state.open_break() && !told.until && !told.insists_on_latest)
    return fail(text + ", and --until latest the state after it");
  console.say("note: " + text);
  return {};
}

// Only the whole catalog tells which other times can be restored.
Result<> explain_refusal(const Repository& repository, const CommandLine& told, const Error& why) {
  if (is_outage(why) || why.code() == Errc::no_auth) return std::unexpected(why);
  Result<Catalog> catalog = read_catalog(repository.destination);
  if (!catalog) return std::unexpected(why);
  if (why.code() == Errc::err) TRY_DO(make_plan(repository, *catalog, told.until));
  // The object that is at fault is a segment or a snapshot.
  catalog->damaged_segments.emplace(why.subject());
  catalog->base_sizes.erase(std::string(why.subject()));
  UnixMs latest = 0;
  for (const TimeRange& range : catalog->ranges())
    if (!told.until || range.to < *told.until)
      latest = std::max(range.from, range.to - kPrecisionMs);
  if (latest == 0) return std::unexpected(why);
  return fail(fmt::format("{}; an earlier state can be restored with --until {}", why.describe(),
                          time_text(latest)));
}

}  // namespace

std::string temporary_directory() {
  const std::string chosen = from_environment({"TMPDIR"});
  return chosen.empty() ? "/var/tmp" : chosen;
}

Result<> restore(const Repository& repository, const CommandLine& told) {
  if (told.accepts_earlier && told.until) {
    TRY(const Catalog whole, read_catalog(repository.destination));
    CommandLine exact = told;
    exact.accepts_earlier = false;
    for (const TimeRange& range : whole.ranges())
      if (range.from <= *told.until) exact.until = std::min(range.to, *told.until);
    return restore(repository, exact);
  }
  TRY(const Catalog catalog, read_catalog_for_time(repository.destination, told.until));
  const Result<Plan> plan = make_plan(repository, catalog, told.until);
  if (!plan) return explain_refusal(repository, told, plan.error());
  TRY_DO(check_history(repository.console, told, catalog, *plan));
  warn_of_stale_shards(repository.console, *plan);
  Result<> restored = told.servers ? restore_to_servers(repository, told, *plan)
                                   : restore_to_directory(repository, told, *plan);
  if (restored || !is_damage(restored.error())) return restored;
  return explain_refusal(repository, told, restored.error());
}

}  // namespace banyan::backup
