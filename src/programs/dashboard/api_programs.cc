// Backups, restores and rollouts, which other programs carry out.

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "json/reader.h"
#include "programs/dashboard/api.h"

namespace banyan::dashboard {
namespace {

void add_words(Programs::Words& words, const Programs::Words& more) {
  words.insert(words.end(), more.begin(), more.end());
}

// Calls `next` if the program has ended. Otherwise the call is answered, and the client repeats it.
void after_inquiry(const Call& call, const std::string& topic, const Programs::Words& words,
                   std::function<void(const ProgramReport& report)> next) {
  call.context.programs->inquire(
      topic, call.user.name, words,
      [call, topic, next = std::move(next)](const Result<ProgramReport>& report) {
        if (!report) return call.refuse(http::Status::unavailable, report.error().describe());
        if (report->end) return next(*report);
        const int percent = topic == "restore" ? restore_progress(*report).percent : -1;
        call.reply(
            {{"pending", true}, {"percent", percent < 0 ? std::nullopt : std::optional(percent)}});
      });
}

void write_backups(const Call& call, const resp::Value& listing) {
  using json::member;
  const auto write_backup = [](json::Writer& out, const resp::Value& backup) {
    out.object({{"time", member(backup, "time_ms").integer},
                {"state", member(backup, "state").text},
                {"source", member(backup, "source").text},
                {"keys", member(backup, "keys").integer},
                {"bytes", member(backup, "bytes").integer},
                {"shards", member(backup, "bases").items.size()}});
  };
  const auto write_range = [](json::Writer& out, const resp::Value& range) {
    out.object(
        {{"from", member(range, "from_ms").integer}, {"to", member(range, "to_ms").integer}});
  };
  std::vector<std::string> problems;
  for (const resp::Value& each : member(listing, "problems").items) problems.push_back(each.text);
  for (const resp::Value& backup : member(listing, "backups").items)
    if (const resp::Value& found = member(backup, "break"); !found.is_null())
      problems.push_back(member(found, "text").text);
  const std::vector<resp::Value>& all = member(listing, "backups").items;
  const ProgramOptions& options = call.context.programs->options();
  const bool is_encrypted =
      !all.empty() &&
      std::ranges::any_of(member(all.back(), "bases").items, [](const resp::Value& base) {
        return member(base, "object").text.ends_with(".age");
      });
  call.reply(
      {{"destination", options.backups},
       {"listed", call.context.env.unix_ms()},
       {"lacks_key", is_encrypted && std::ranges::count(options.backup_words, "--key-file") == 0},
       {"backups", json::list(member(listing, "backups").items, write_backup)},
       {"ranges", json::list(member(listing, "ranges").items, write_range)},
       {"problems", problems}});
}

void list_backups(const Call& call) {
  const Programs& programs = *call.context.programs;
  if (programs.options().backups.empty()) return call.reply({{"destination", nullptr}});
  Programs::Words words = {programs.path_of("banyan-backup"), "list", programs.options().backups,
                           "--json"};
  add_words(words, programs.options().backup_words);
  after_inquiry(call, "list", words, [call](const ProgramReport& report) {
    const Result<> listed = check_success(report);
    const Result<resp::Value> listing =
        listed ? json::read(report.output) : std::unexpected(listed.error());
    if (!listing) return call.refuse(http::Status::bad_gateway, listing.error().describe());
    write_backups(call, *listing);
  });
}

// One primary suffices, because banyan-restore finds the other shards through it.
Result<std::string> own_primary(const Survey& survey) {
  if (survey.slots() == 0 && survey.groups().size() > 1)
    return fail("the dashboard shows several groups, so 'into' must name one of their primaries");
  for (const auto& [number, group] : survey.groups())
    if (!group.primary.empty() && survey.nodes().at(group.primary).is_up()) return group.primary;
  return fail("no primary can be reached");
}

Result<RestoreRequest> read_restore_request(const Call& call) {
  constexpr std::int64_t kTimeMax = 253'402'300'799'999;  // the end of the year 9999
  const Programs& programs = *call.context.programs;
  std::string target = call.text("into");
  const bool is_own = target.empty();
  if (is_own) {
    TRY(target, own_primary(call.context.board.survey()));
  }
  TRY(const std::string url, programs.url_of(target));
  RestoreRequest request{.arguments = {programs.path_of("banyan-restore"),
                                       programs.options().backups, "--into", url, "--json"},
                         .target = is_own ? "this deployment" : target,
                         .until = "",
                         .replaces = call.number("replace", 0) != 0};
  add_words(request.arguments, programs.options().backup_words);
  add_words(request.arguments, programs.options().restore_words);
  if (call.find("time") != nullptr) {
    const std::int64_t time = call.number("time", 0);
    if (time < 0 || time > kTimeMax) return fail("'time' must be in milliseconds since 1970");
    request.until = fmt::format("{:%FT%T}.{:03}Z",
                                fmt::gmtime(static_cast<std::time_t>(time / 1000)), time % 1000);
  }
  if (const std::string pattern = call.text("pattern"); !pattern.empty()) {
    if (pattern.contains('\0')) return fail("'pattern' must not contain a zero byte");
    add_words(request.arguments, {"--key", pattern});
  }
  if (call.number("shift_expiry", 0) != 0) request.arguments.emplace_back("--shift-expiry");
  if (call.number("allow_eviction", 0) != 0) request.arguments.emplace_back("--allow-eviction");
  return request;
}

// A dry run takes as long as the restore, so a confirmation takes the plan of its preview.
void restore_backup(const Call& call) {
  if (call.context.programs->options().backups.empty())
    return call.refuse(http::Status::conflict, "the dashboard was started without --backups");
  const Plan* const shown =
      call.context.offers.find(call.text("plan"), call.context.env.main_loop().now());
  if (shown != nullptr && shown->program == "restore")
    return show_or_start(call, "restore", *shown);
  const Result<RestoreRequest> request = read_restore_request(call);
  if (!request) return call.refuse(http::Status::bad_request, request.error().describe());
  Programs::Words words = request->arguments;
  words.emplace_back("--dry-run");
  if (!request->until.empty()) add_words(words, {"--until", request->until});
  after_inquiry(call, "restore", words, [call, request = *request](const ProgramReport& report) {
    Result<Plan> plan = plan_restore(request, report);
    if (plan) call.context.offers.add(*plan, call.context.env.main_loop().now());
    show_or_start(call, "restore", std::move(plan));
  });
}

void show_description(const Call& call) {
  const ProgramOptions& options = call.context.programs->options();
  call.reply({{"description",
               options.description.empty() ? std::nullopt : std::optional(options.description)},
              {"restarts_itself", !options.restart_words.empty()}});
}

// The dry run is repeated for the confirmation, because the file may have been edited meanwhile.
void roll_out(const Call& call, const std::string& action) {
  const ProgramOptions& options = call.context.programs->options();
  if (options.description.empty())
    return call.refuse(http::Status::conflict, "the dashboard was started without --description");
  Programs::Words words = {call.context.programs->path_of("banyan-deploy"), action,
                           options.description};
  add_words(words, options.deploy_words);
  if (action == "restart") add_words(words, options.restart_words);
  Programs::Words dry_words = words;
  add_words(dry_words, {"--dry-run", "--timeout", "3"});
  after_inquiry(call, action, dry_words, [call, action, words](const ProgramReport& report) {
    show_or_start(call, "deploy " + action, plan_rollout(words, report));
  });
}

constexpr Field kRestore[] = {
    {"time", Field::Type::number, false, "In milliseconds since 1970. The default is the latest."},
    {"into", Field::Type::text, false, "HOST:PORT of a server. The default is this deployment."},
    {"pattern", Field::Type::text, false, "Only the keys that match it are restored."},
    {"replace", Field::Type::number, false, "If 1, keys that exist are overwritten."},
    {"allow_eviction", Field::Type::number, false, "If 1, the target may evict keys to make room."},
    {"shift_expiry", Field::Type::number, false,
     "If 1, each key gets the time to live that it had at the restored time."},
    kPlanField,
    kConfirmField};
constexpr Field kRollout[] = {kPlanField, kConfirmField};

constexpr Route kProgramRoutes[] = {
    {"GET",
     "/api/backups",
     Role::look,
     "Lists the backups and the time ranges that can be restored.",
     {},
     list_backups},
    {"POST", "/api/backups/restore", Role::operate,
     "Restores the keys as they were at a given time.", kRestore, restore_backup, Answerer::leader},
    {"GET",
     "/api/deploy",
     Role::look,
     "Returns the path of the description that --description names.",
     {},
     show_description},
    {"POST", "/api/deploy/apply", Role::operate, "Changes the servers until they are as described.",
     kRollout, [](const Call& call) { roll_out(call, "apply"); }, Answerer::leader},
    {"POST", "/api/deploy/restart", Role::operate, "Restarts the described programs one by one.",
     kRollout, [](const Call& call) { roll_out(call, "restart"); }, Answerer::leader},
};

}  // namespace

std::span<const Route> program_routes() { return kProgramRoutes; }

}  // namespace banyan::dashboard
