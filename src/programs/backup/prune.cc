// The command prune.
#include <fmt/core.h>

#include "base/amounts.h"
#include "programs/backup/actions.h"
#include "programs/backup/recording/pruning.h"
#include "programs/backup/store/times.h"

namespace banyan::backup {

void explain_retention(Console& console, const CommandLine& told) {
  if (!told.keep_ms || told.action == Action::create) return;
  console.say(fmt::format("--keep {} keeps the last {} restorable", told.keep_text,
                          exact_period_text(*told.keep_ms)));
}

Result<> prune_backups(const Repository& repository, const CommandLine& told) {
  explain_retention(repository.console, told);
  TRY(const std::optional<WriterRecord> writer, read_last_writer(repository.destination));
  TRY(const std::vector<StoredObject> descriptions, repository.destination.list("backups"));
  if (!writer && descriptions.empty()) return fail("the destination has no backup");
  TRY(const Pruned pruned,
      prune(repository,
            {.keep_ms = told.keep_ms, .now = repository.env.unix_ms(), .is_dry = told.is_dry}));
  const Removals& removals = pruned.removals;
  std::string text;
  for (const UnixMs id : removals.backups)
    if (told.is_dry) text += fmt::format("The backup of {} has expired.\n", time_text(id));
  text += fmt::format("{} {}: {}, {}.\n", told.is_dry ? "Would remove" : "Removed",
                      counted(removals.backups.size(), "backup"),
                      counted(removals.objects.size(), "object"), size_text(removals.bytes));
  for (const std::string& doubt : pruned.doubts) text += "Problem: " + doubt + "\n";
  TRY_DO(print_result(text));
  if (pruned.doubts.empty()) return {};
  return fail("more backups may remain than --keep asks for");
}

}  // namespace banyan::backup
