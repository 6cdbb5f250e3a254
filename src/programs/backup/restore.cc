// The command restore.
#include <fmt/core.h>

#include "base/amounts.h"
#include "json/writer.h"
#include "programs/backup/actions.h"
#include "programs/backup/restoring/directory_target.h"
#include "programs/backup/restoring/live_target.h"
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

std::string result_as_json(const Plan& plan, const Extracted& totals, const LiveTarget& target) {
  return json::write_object({{"time", time_text(plan.point.latest)},
                             {"time_ms", plan.point.latest},
                             {"exact", plan.point.is_exact()},
                             {"keys", totals.keys},
                             {"functions", totals.functions},
                             {"expired", totals.expired},
                             {"strays", totals.strays},
                             {"left_out", totals.left_out},
                             {"existing", target.existing().count},
                             {"existing_examples", target.existing().examples}}) +
         "\n";
}

Result<> report(const CommandLine& told, const Extracted& totals, Bytes result) {
  TRY_DO(print_result(result));
  if (totals.keys == 0 && !told.extraction.filter.checksum().empty())
    return fail("no key matches --key and --database");
  if (totals.left_out == 0) return {};
  return fail(fmt::format("{} keys and commands were left out", totals.left_out));
}

Result<> restore_to_directory(const Repository& repository, const CommandLine& told,
                              const Plan& plan) {
  DirectoryTarget target(repository.env, told.directory);
  TRY_DO(target.open(told.replaces));
  ExtractionOptions options = told.extraction;
  options.temporary_directory = told.directory;
  TRY(const Extracted totals, extract(repository, plan, options, target));
  repository.console.say(
      "dump.rdb.restore declares the restore, so if this server belongs to a stopped group, these "
      "data will replace those of the whole group");
  return report(told, totals,
                result_as_text(told, plan, totals, totals.keys, told.directory + "/dump.rdb"));
}

Result<> restore_to_servers(const Repository& repository, const CommandLine& told,
                            const Plan& plan) {
  TRY_IN(client::Deployment servers, find_shape(repository.env, *told.servers), told.servers_name);
  using Mode = LiveTarget::Mode;
  const Mode mode = told.is_dry ? Mode::dry_run : told.replaces ? Mode::replace : Mode::keep;
  LiveTarget target(repository.env, std::move(servers), mode);
  ExtractionOptions options = told.extraction;
  options.temporary_directory = temporary_directory();
  const Result<Extracted> totals = extract(repository, plan, options, target);
  if (!totals && target.has_begun())
    repository.console.say(fmt::format(
        "the target may already have some of the keys; after you have fixed the following error, "
        "repeat the command with {}--keep-existing or --replace",
        plan.point.is_exact() ? "--until " + time_text(plan.point.latest) + " and " : ""));
  TRY_DO(totals);
  const std::uint64_t keys = told.is_dry && told.replaces ? totals->keys : target.keys_written();
  TRY_DO(report(told, *totals,
                told.prints_json ? result_as_json(plan, *totals, target)
                                 : result_as_text(told, plan, *totals, keys, told.servers_name)));
  const LiveTarget::Existing& existing = target.existing();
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

}  // namespace

std::string temporary_directory() {
  const std::string chosen = from_environment({"TMPDIR"});
  return chosen.empty() ? "/var/tmp" : chosen;
}

Result<> restore(const Repository& repository, const CommandLine& told) {
  TRY(const Catalog catalog, read_catalog(repository.destination));
  TRY(const Plan plan, make_plan(repository, catalog, told.until));
  warn_of_stale_shards(repository.console, plan);
  return told.servers ? restore_to_servers(repository, told, plan)
                      : restore_to_directory(repository, told, plan);
}

}  // namespace banyan::backup
