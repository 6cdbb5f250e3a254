#include "programs/dashboard/core/program_output.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/amounts.h"
#include "base/number.h"
#include "base/take_until.h"
#include "json/reader.h"

namespace banyan::dashboard {
namespace {

constexpr std::size_t kOutputLinesMax = 100, kOutputLineBytesMax = 500;

// The last lines that are complete, without the name of the program that may precede a message.
std::vector<std::string> printed_lines(Bytes text, std::size_t most = kOutputLinesMax) {
  std::vector<Bytes> lines;
  while (text.contains('\n')) {
    Bytes line = take_until(text, '\n');
    for (const Bytes name : {"banyan-backup: ", "banyan-restore: ", "banyan-deploy: "})
      if (line.starts_with(name)) line.remove_prefix(name.size());
    if (!line.empty()) lines.push_back(line.substr(0, kOutputLineBytesMax));
  }
  return {lines.end() - static_cast<std::ptrdiff_t>(std::min(most, lines.size())), lines.end()};
}

std::string as_sentence(Bytes text) {
  std::string sentence(trim(text));
  if (!sentence.empty() && sentence[0] >= 'a' && sentence[0] <= 'z') sentence[0] -= 'a' - 'A';
  return sentence.ends_with('.') ? sentence : sentence + ".";
}

Bytes what_remains(const Plan& plan) {
  return plan.program == "restore"
             ? "The keys that were already written remain. You can fix the cause and start the "
               "restore again."
             : "The completed steps remain in effect. Start the operation again to continue.";
}

std::int64_t figure_of(const resp::Value& result, Bytes name) {
  return json::member(result, name).integer;
}

std::string restore_summary(const Plan& plan, Bytes output) {
  const Result<resp::Value> result = json::read(output);
  if (!result) return "The restore has ended, but its summary cannot be read.";
  const std::int64_t kept = figure_of(*result, "existing");
  const std::int64_t functions = figure_of(*result, "functions");
  const std::int64_t restored =
      figure_of(*result, "keys") + functions - kept - figure_of(*result, "gone");
  std::string text =
      (functions > 0 ? counted(restored, "key or library was", "keys and libraries were")
                     : counted(restored, "key was", "keys were")) +
      " restored.";
  if (kept > 0)
    text +=
        " " + counted(kept, "existed and was left as it is.", "existed and were left as they are.");
  if (const std::int64_t evicted = figure_of(*result, "evicted"); evicted > 0)
    text += " The servers have evicted " + counted(evicted, "key") + ".";
  return plan.loss ? text + " Those that existed were overwritten." : text;
}

// The lines of the plan are skipped, because they show settings and every user sees this text.
std::string last_step(const std::vector<std::string>& lines) {
  for (auto line = lines.rbegin(); line != lines.rend() && *line != "Plan:"; ++line) {
    if (line->starts_with("This needs ")) continue;
    if (!line->starts_with(' ') || line->starts_with("  On ")) return std::string(trim(*line));
  }
  return "Begun.";
}

}  // namespace

Result<> check_success(const ProgramReport& report) {
  const ProgramEnd end = report.end.value_or(ProgramEnd{.exit_code = -1});
  if (end.signal != 0) return fail(fmt::format("the program was ended by signal {}", end.signal));
  if (end.exit_code == 0) return {};
  // The message is the last one with the program's name, and may have several lines.
  const std::size_t start = report.errors.rfind("\nbanyan-");
  const std::vector<std::string> lines =
      printed_lines(Bytes(report.errors).substr(start == Bytes::npos ? 0 : start + 1), 10);
  if (lines.empty())
    return fail(fmt::format("the program has ended with status {}", end.exit_code));
  return fail(fmt::format("{}", fmt::join(lines, " ")));
}

Result<Plan> plan_restore(const RestoreRequest& request, const ProgramReport& dry_run) {
  TRY_DO(check_success(dry_run));
  TRY_IN(const resp::Value found, json::read(dry_run.output), "the output of banyan-restore");
  const std::string& time = json::member(found, "time").text;
  const std::int64_t keys = figure_of(found, "keys"), existing = figure_of(found, "existing");
  const std::int64_t functions = figure_of(found, "functions");
  Plan plan{.title = fmt::format("Restore the state of {} into {}", time, request.target),
            .effects = {fmt::format("The backup has {}{} to restore.", counted(keys, "key"),
                                    functions > 0 ? " and " + counted(functions, "function library",
                                                                      "function libraries")
                                                  : "")},
            .program = "restore",
            .arguments = request.arguments};
  if (existing == 0) {
    plan.effects.emplace_back(
        "None of them exists in the target. Any that clients create meanwhile are kept.");
  } else {
    plan.effects.push_back(fmt::format("{} of them exist in the target, such as {}. {}", existing,
                                       json::member(found, "existing_examples").text,
                                       request.replaces
                                           ? "They are overwritten, and so are any that clients "
                                             "create meanwhile. This cannot be undone."
                                           : "They are left as they are."));
  }
  if (request.replaces && existing > 0) plan.loss = {existing, "keys that are overwritten"};
  plan.arguments.emplace_back(plan.loss ? "--replace" : "--keep-existing");
  if (const std::int64_t expired = figure_of(found, "expired"); expired > 0)
    plan.effects.push_back(
        fmt::format("{} more keys have expired since then, and are left out.", expired));
  // The log goes on growing, so the time of the previewed point is fixed where that is possible.
  const bool is_exact = figure_of(found, "exact") != 0;
  if (const std::string& until = is_exact ? time : request.until; !until.empty())
    plan.arguments.insert(plan.arguments.end(), {"--until", until});
  if (!is_exact)
    plan.effects.emplace_back(
        "A shard was unreachable at that time. It is restored to its last known state.");
  const bool evicts = std::ranges::count(request.arguments, "--allow-eviction") > 0;
  plan.effects.push_back(
      fmt::format("{} The keys arrive one by one, so clients can see a partial result.",
                  evicts ? "A server that is full evicts keys." : "No key is deleted."));
  return plan;
}

Result<Plan> plan_rollout(std::vector<std::string> arguments, const ProgramReport& dry_run) {
  TRY_DO(check_success(dry_run));
  const std::string action = arguments.at(1);
  const Bytes path = arguments.at(2), name = path.substr(path.rfind('/') + 1);
  Plan plan{
      .title = fmt::format("{} {}", action == "apply" ? "Apply" : "Restart the programs of", name),
      .program = action};
  std::int64_t removals = 0, risks = 0;
  for (const std::string& line : printed_lines(dry_run.output, SIZE_MAX)) {
    if (line != "Plan:") plan.effects.emplace_back(trim(line));
    removals += line.starts_with("  Remove ") ? 1 : 0;
    risks += line.starts_with("  At risk: ") ? 1 : 0;
  }
  // Without these options, the program refuses any removal or loss that the user has not seen.
  if (removals > 0) {
    plan.loss = {removals, "servers that are removed"};
    arguments.emplace_back("--yes");
  }
  if (risks > 0) {
    plan.loss = {removals + risks, removals > 0 ? "servers that are removed, or lose keys or writes"
                                                : "servers that lose keys or writes"};
    arguments.emplace_back("--allow-eviction");
  }
  plan.arguments = std::move(arguments);
  return plan;
}

// Parses a line such as "restoring: 40 %, about 5 s left".
Progress restore_progress(const ProgramReport& report) {
  const std::vector<std::string> lines = printed_lines(report.errors, 1);
  if (lines.empty()) return {.text = "Reading the backup."};
  Progress progress{.text = as_sentence(lines[0])};
  Bytes rest = lines[0];
  take_until(rest, ':');
  if (rest.contains(" %, "))
    progress.percent = static_cast<int>(
        std::min<std::uint64_t>(parse_unsigned(trim(take_until(rest, '%'))).value_or(0), 100));
  return progress;
}

Progress look_at_program(const Plan& plan, const ProgramReport& report, bool is_cancelled) {
  const bool restores = plan.program == "restore";
  Progress progress =
      restores ? restore_progress(report) : Progress{.output = printed_lines(report.output)};
  if (!restores) progress.text = last_step(progress.output);
  if (!report.end) return progress;
  progress.percent = -1;
  if (const Result<> outcome = check_success(report); outcome) {
    progress.state = Progress::State::done;
    progress.text =
        restores ? restore_summary(plan, report.output) : "The servers are as described.";
    for (const std::string& line : progress.output)
      if (line.starts_with("Warning: "))
        progress.text += " " + line;
      else if (line.starts_with("This needs "))
        progress.text += " Some settings need a restart.";
  } else if (is_cancelled) {
    progress.state = Progress::State::cancelled;
    progress.text = what_remains(plan);
  } else {
    progress.state = Progress::State::failed;
    std::string cause = outcome.error().describe();
    // Every user sees the text, and a restore quotes the names of keys in its errors.
    if (const std::size_t quote = cause.find('"'); restores && quote != std::string::npos) {
      progress.output = {cause};
      cause.replace(quote, cause.rfind('"') - quote + 1, "(name hidden)");
    }
    progress.text = fmt::format("{} {}", as_sentence(cause), what_remains(plan));
  }
  return progress;
}

Progress interrupted_program(const Plan& plan, Progress last) {
  return {.state = Progress::State::failed,
          .text = fmt::format("The dashboard that ran this operation has stopped or is no longer "
                              "the leader, so the operation may be incomplete. {}",
                              what_remains(plan)),
          .output = std::move(last.output)};
}

}  // namespace banyan::dashboard
