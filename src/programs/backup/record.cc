// The commands create and run: what happens before the Service starts, and after it has ended.
#include <fmt/core.h>

#include <thread>

#include "os/daemon.h"
#include "programs/backup/actions.h"
#include "programs/backup/restoring/servers.h"
#include "programs/backup/service.h"
#include "programs/backup/store/times.h"

namespace banyan::backup {
namespace {

Result<Start> find_start(const Repository& repository, const CommandLine& told, Catalog& catalog) {
  if (repository.keys.empty() && !catalog.segments.empty() &&
      is_encrypted(catalog.segments.back().object.name))
    return fail("the backups in this destination are encrypted, so --key-file is needed");
  // One mistyped port must not make retention remove the backups of the intended source.
  if (!catalog.backups.empty() && catalog.backups.back().source != told.servers_name &&
      !told.is_new_source)
    return fail(
        fmt::format("the backups in this destination were taken from {}; use another destination, "
                    "or --new-source if {} has the same data",
                    catalog.backups.back().source, told.servers_name));
  if (const Result<> removed = repository.destination.remove_unfinished(); !removed)
    repository.console.say("unfinished uploads cannot be removed: " + removed.error().describe());
  if (!catalog.segments.empty() && catalog.is_unfinished(catalog.segments.back())) {
    TRY_DO(repository.destination.remove(catalog.segments.back().object.name));
    catalog.segments.pop_back();
  }
  Start start{.segment = catalog.last_segment() + 1};
  if (told.action == Action::create || catalog.segments.empty()) return start;
  const auto resume = [&]() -> Result<> {
    const SegmentEntry& last = catalog.segments.back();
    if (is_encrypted(last.object.name) == repository.keys.empty())
      return fail("it is not encrypted");
    TRY(Segment segment, read_segment(repository.destination, repository.keys, last));
    if (segment.backup == 0) return {};
    TRY(const Backup* const backup, catalog.find_backup(segment.backup));
    if (backup->source != told.servers_name) return fail("it was recorded from another URL");
    TRY_DO(catalog.check_continuable(*backup));
    start.backup = *backup;
    start.stretches = std::move(segment.stretches);
    return {};
  };
  const Result<> resumed = resume();
  if (resumed) return start;
  if (resumed.error().code() != Errc::err && !is_damage(resumed.error()))
    return std::unexpected(resumed.error());
  repository.console.say("the log cannot be continued, so a new backup begins: " +
                         resumed.error().describe());
  return start;
}

// A service may start before its source does. It returns nothing if it is stopped meanwhile.
Result<std::optional<client::Deployment>> await_source(const Repository& repository,
                                                       const CommandLine& told) {
  constexpr UnixMs kRepeatPauseMs = 60'000;
  for (UnixMs said_at = 0; !repository.console.is_stopping; std::this_thread::sleep_for(200ms)) {
    Result<client::Deployment> source = find_shape(repository.env, *told.servers);
    if (source) return *std::move(source);
    const Error why = std::move(source).error().in(told.servers_name);
    if (told.action == Action::create) return std::unexpected(why);
    if (repository.env.unix_ms() - said_at < kRepeatPauseMs) continue;
    said_at = repository.env.unix_ms();
    repository.console.say("waiting for the source: " + why.describe());
  }
  if (told.action == Action::create) return fail(Errc::closed, "interrupted");
  return std::nullopt;
}

Result<> serve(const Repository& repository, const CommandLine& told,
               const client::Deployment& source, WriterClaim& claim, std::uint64_t& last_segment) {
  TRY(Catalog catalog, read_catalog(repository.destination));
  TRY(Start start, find_start(repository, told, catalog));
  last_segment = catalog.last_segment();
  Loop& loop = repository.env.main_loop();
  std::promise<Result<>> outcome;
  std::unique_ptr<Service> service;
  on_loop(loop, [&] {
    service =
        std::make_unique<Service>(repository, told, claim, catalog, source, std::move(start),
                                  [&](Result<> result) { outcome.set_value(std::move(result)); });
  });
  Result<> result = outcome.get_future().get();
  on_loop(loop, [&] {
    last_segment = std::max(last_segment, service->last_segment());
    service.reset();
  });
  return result;
}

}  // namespace

Result<> record(const Repository& repository, const CommandLine& told) {
  if (os::has_notify_socket()) (void)os::notify_supervisor("READY=1");
  while (true) {
    TRY(const std::optional<client::Deployment> source, await_source(repository, told));
    if (!source) return {};
    TRY(WriterClaim claim, WriterClaim::take(repository));
    std::uint64_t last_segment = 0;
    Result<> result = serve(repository, told, *source, claim, last_segment);
    if (const Result<> released = claim.release(last_segment); !released && result)
      repository.console.say(
          "cannot release the destination, so the next backup program may have to wait: " +
          released.error().describe());
    if (result || result.error().code() != Errc::need_more) return result;
    repository.console.say(result.error().describe());
  }
}

}  // namespace banyan::backup
