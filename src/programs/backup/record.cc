// The commands that take backups: what happens before a Service starts, and after it has ended.
#include <fmt/core.h>

#include <thread>

#include "os/daemon.h"
#include "os/waiting.h"
#include "programs/backup/actions.h"
#include "programs/backup/recording/machine.h"
#include "programs/backup/restoring/verification.h"
#include "programs/backup/service.h"
#include "programs/backup/store/s3_login.h"
#include "programs/backup/store/times.h"

namespace banyan::backup {
namespace {

// A backup counts as stored when a reader finds it.
Result<Backup> announce_backup(Destination& destination, UnixMs id) {
  constexpr Bytes kStep = "the new backup cannot be confirmed";
  TRY_IN(const Catalog catalog, read_catalog_of_backup(destination, id), kStep);
  TRY_IN(const Backup* const backup, catalog.find_backup(id), kStep);
  if (Result<> whole = catalog.check_objects(*backup); !whole)
    return std::unexpected(std::move(whole).error().in(kStep));
  TRY_DO(print_result(
      fmt::format("The backup of {} is stored: {}.\n", time_text(id), summary_of(*backup))));
  return *backup;
}

class Recording {
 public:
  Recording(const Repository& repository, const CommandLine& told)
      : repository_(repository),
        console_(repository.console),
        told_(told),
        loop_(repository.env.main_loop()) {}
  ~Recording() {
    os::on_loop(loop_, [this] { pages_.reset(); });
  }
  Recording(const Recording&) = delete;
  Recording& operator=(const Recording&) = delete;

  Result<> create();
  Result<> run();

 private:
  using Clock = std::chrono::steady_clock;

  Result<> reach_source();
  Result<> write();
  Result<> serve(WriterClaim& claim, std::uint64_t& last_segment);
  Result<> take_single();
  Result<bool> prune_now();
  void wait(const std::string& why, Duration pause);
  Status status() const;

  const Repository& repository_;
  Console& console_;
  const CommandLine& told_;
  Loop& loop_;
  const Clock::time_point began_at_ = Clock::now();
  Clock::time_point complains_at_{};
  Shape source_;
  UnixMs newest_ = 0;
  std::optional<WriterNews> last_news_;
  // These belong to the main loop.
  std::string obstacle_ = "the program is starting";
  std::unique_ptr<Service> service_;
  std::optional<StatusPages> pages_;
};

Result<> Recording::reach_source() {
  TRY_IN(source_, find_shape(repository_.env, *told_.servers), told_.servers_name);
  if (source_.hides_slot_map)
    console_.say(
        "warning: the user has no permission to read the slot map (+hget %R~banyan:slots), so the "
        "backup fails if this server is one of several sharded groups");
  return {};
}

Result<> Recording::serve(WriterClaim& claim, std::uint64_t& last_segment) {
  TRY(Catalog catalog, read_catalog(repository_.destination));
  const Machine machine = own_machine(repository_.env.files());
  TRY(Start start,
      find_start(
          repository_, catalog,
          {source_, told_.servers_name, told_.is_new_source, told_.action == Action::run,
           from_environment({"BANYAN_BACKUP_IDS_ONLY"}) == "yes", machine, claim.accepted_on()}));
  claim.accept_on(machine);
  last_segment = catalog.last_segment();
  std::promise<Result<>> outcome;
  os::on_loop(loop_, [&] {
    service_ =
        std::make_unique<Service>(repository_, told_, claim, catalog, source_, std::move(start),
                                  [&](Result<> result) { outcome.set_value(std::move(result)); });
  });
  Result<> result = outcome.get_future().get();
  os::on_loop(loop_, [&] {
    last_segment = std::max(last_segment, service_->last_segment());
    if (service_->newest()) newest_ = service_->newest()->id;
    last_news_ = service_->news();
    service_.reset();
    obstacle_ = "the recording has stopped";
  });
  return result;
}

Result<> Recording::write() {
  TRY(WriterClaim claim, WriterClaim::take(repository_, told_.action == Action::run));
  std::uint64_t last_segment = 0;
  Result<> result = serve(claim, last_segment);
  if (const Result<> released =
          claim.release(last_segment, std::exchange(last_news_, std::nullopt));
      !released && result)
    console_.say("cannot release the destination, so the next backup program may have to wait: " +
                 released.error().describe());
  return result;
}

// Returns whether that has made any room.
Result<bool> Recording::prune_now() {
  TRY_IN(const Pruned pruned,
         prune(repository_, {told_.keep_ms, repository_.env.unix_ms(), source_.clock}),
         "remove old backups");
  for (const std::string& doubt : pruned.doubts) console_.say(doubt);
  return pruned.removals.bytes > 0;
}

// ---- The command create.

Result<> Recording::take_single() {
  Result<> written = write();
  while (!written && written.error().code() == Errc::need_more) {
    TRY_DO(reach_source());
    written = write();
  }
  return written;
}

Result<> Recording::create() {
  TRY_DO(reach_source());
  if (const UnixMs now = repository_.env.unix_ms();
      source_.clock && !clocks_agree(now, source_.clock->now()))
    console_.say("warning: " + disagreement_text(now, source_.clock->now(), "the source"));
  if (Result<> taken = take_single(); !taken) {
    const Errc code = taken.error().code();
    const bool may_be_full = code == Errc::io || code == Errc::timed_out;
    if (!told_.keep_ms || !may_be_full || !prune_now().value_or(false)) return taken;
    console_.say(taken.error().describe() + "; trying again, because there is more room now");
    TRY_DO(take_single());
  }
  TRY(const Backup backup, announce_backup(repository_.destination, newest_));
  if (!told_.keep_ms) return {};
  TRY_DO(verify_new_backup(repository_, backup));
  TRY_DO(prune_now());
  return {};
}

// ---- The command run.

Status Recording::status() const {
  if (service_ != nullptr) return service_->status();
  const std::int64_t age_s = (Clock::now() - began_at_) / 1s;
  return {.report = {age_s, kBackupGraceMs / 1000, age_s}, .troubles = {obstacle_}};
}

void Recording::wait(const std::string& why, Duration pause) {
  constexpr Duration kRepeatPause = 60s, kStep = 100ms;
  os::on_loop(loop_, [&] { obstacle_ = why; });
  if (Clock::now() >= complains_at_) {
    complains_at_ = Clock::now() + kRepeatPause;
    console_.say(why);
  }
  for (; pause > 0s && !console_.is_stopping; pause -= kStep) std::this_thread::sleep_for(kStep);
}

// A service may start before its source or its destination does. If the destination refuses even
// to be listed, a setting is wrong, and waiting would not help.
Result<> Recording::run() {
  if (told_.metrics)
    TRY_DO(os::on_loop(loop_, [this] {
      return pages_.emplace(loop_, [this] { return status(); }).start(*told_.metrics);
    }));
  while (!console_.is_stopping) {
    if (const Result<> reached = reach_source(); !reached) {
      wait("waiting for the source: " + reached.error().describe(), 200ms);
      continue;
    }
    Result<> written = write();
    if (written || console_.is_stopping) return written;
    const Error& why = written.error();
    if (why.code() == Errc::need_more) {
      console_.say(why.describe());
      continue;
    }
    if (why.code() != Errc::io && why.code() != Errc::timed_out) return written;
    wait("waiting for the destination: " + why.describe(), 0s);
    const auto listed = repository_.destination.list("writers");
    if (!listed && !is_outage(listed.error())) return written;
    if (listed && !prune_now().value_or(false))
      wait("waiting for the destination: " + why.describe(), 5s);
  }
  return {};
}

}  // namespace

Result<> request_backup(const Repository& repository) {
  TRY(const UnixMs id, ask_writer_for_backup(repository));
  TRY_DO(announce_backup(repository.destination, id));
  return {};
}

Result<> record(const Repository& repository, const CommandLine& told) {
  if (os::has_notify_socket()) (void)os::notify_supervisor("READY=1");
  explain_retention(repository.console, told);
  Recording recording(repository, told);
  return told.action == Action::create ? recording.create() : recording.run();
}

}  // namespace banyan::backup
