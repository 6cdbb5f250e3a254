// Service: runs a Recorder for the commands create and run. It asks for full backups on schedule,
// has them verified, applies retention, and reports the status to the user.
//
// Threads     The main loop's.
// Failure     create gives up at the first error of the destination, and after the source has been
//             in trouble for a while. run ends only when it is told to, or has lost its claim.
// Callbacks   on_end is called once, and the Service must then be destroyed. Errc::need_more says
//             that the source has changed its shape, and that a new Service must take over.
#pragma once

#include "programs/backup/command_line.h"
#include "programs/backup/recording/recorder.h"
#include "programs/backup/recording/retention.h"
#include "programs/backup/restoring/verification.h"
#include "programs/backup/status_pages.h"

namespace banyan::backup {

class Service {
 public:
  Service(const Repository& repository, const CommandLine& told, WriterClaim& claim,
          const Catalog& catalog, client::Deployment source, Start start,
          std::function<void(Result<>)> on_end);
  ~Service();
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;

  std::uint64_t last_segment() const { return recorder_.last_segment(); }

 private:
  bool is_single() const { return told_.action == Action::create; }
  Recorder::Listener recorder_listener();
  void tick();
  void end(Result<> result);
  void on_backup(const Backup& backup);
  void begin_upkeep();
  void on_upkeep(const Backup& backup, const Result<Verdict>& verdict);
  void check_destination();
  void show_progress();
  void watch_troubles(const std::vector<std::string>& troubles);
  Status status() const;

  const Repository& repository_;
  const CommandLine& told_;
  Loop& loop_;
  std::function<void(Result<>)> on_end_;  // empty when it has been called
  const UnixMs began_at_;

  std::optional<Backup> newest_;
  Mark newest_mark_ = Mark::none;
  UnixMs verified_base_time_ = 0, stored_until_ = 0;
  UnixMs renews_at_ = INT64_MAX, renewed_at_ = 0;
  bool is_in_upkeep_ = false;
  Instant upkeep_at_{};
  std::string upkeep_trouble_;
  std::map<std::string, Instant> logged_;  // troubles, and when each was logged
  std::optional<Instant> troubled_since_;
  std::optional<Progress> progress_;
  TimerId timer_ = TimerId::none;

  StatusPages pages_;
  Recorder recorder_;
  Errands upkeep_;
};

}  // namespace banyan::backup
