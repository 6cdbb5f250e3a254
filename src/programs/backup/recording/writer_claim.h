// WriterClaim: the right to write to a destination. Each writer creates the record with the next
// number, which only one can do, and rewrites it every few seconds.
//
// How it works  A new writer takes over at once if the last one has ended, or was a process of this
//               machine that no longer exists. Otherwise it watches the record, and is refused if
//               that changes. No clocks are compared.
// Invariants    A writer that was only paused may store objects after it has been replaced. Its
//               number is in their names, so readers ignore them (catalog.h).
// Threads       One at a time. The calls block.
#pragma once

#include "programs/backup/store/repository.h"

namespace banyan::backup {

class WriterClaim {
 public:
  static constexpr Duration kRenewalPeriod = 3s, kSilenceMax = 5 * kRenewalPeriod;

  // Errc::read_only means that another writer is at work.
  static Result<WriterClaim> take(const Repository& repository, bool takes_requests);

  std::uint64_t number() const { return record_.number; }
  const Machine& accepted_on() const { return record_.accepted_on; }
  // The source of this writer belongs in the destination. The next renewal stores that.
  void accept_on(Machine machine) { record_.accepted_on = std::move(machine); }
  // Returns the requests for backups. Errc::read_only means that another writer has taken over.
  Result<std::set<std::string>> renew(std::uint64_t last_segment, WriterNews news);
  Result<> release(std::uint64_t last_segment, const std::optional<WriterNews>& news);

 private:
  WriterClaim(Destination& destination, WriterRecord record)
      : destination_(&destination), record_(std::move(record)) {}

  Destination* destination_;
  WriterRecord record_;
};

// Asks the present writer for a full backup, and returns its ID when it is stored.
Result<UnixMs> ask_writer_for_backup(const Repository& repository);

}  // namespace banyan::backup
