// Start: where a new writer begins, and whether its source belongs in the destination at all.
//
// How it works  A source is recognised by the IDs of its data, which Banyan keeps through
//               failovers, restarts and moves. Redis does not, and a server that has lost its data
//               has new ones, so a source at one of the last addresses is accepted too. A
//               local address (machine.h) counts only on the machine on which it was accepted.
// Threads       One thread, which must not be that of the main loop. The calls block.
#pragma once

#include "programs/backup/restoring/shape.h"
#include "programs/backup/store/breaks.h"
#include "programs/backup/store/repository.h"

namespace banyan::backup {

struct Start {
  std::uint64_t segment = 1;
  std::optional<RecordedState> last{};  // with which the next backup is compared
  std::optional<Backup> backup{};       // the backup that the writer continues
  std::vector<Stretch> stretches{};     // of the last segment, if it continues a backup
};

struct Applicant {
  const Shape& shape;
  std::string name;            // the URL without its login
  bool is_new_source = false;  // the user accepts it, whatever the destination has
  bool continues_log = false;
  bool is_known_by_ids_only = false;  // other data may have the URL of the last backup
  Machine machine{};                  // on which this program runs
  Machine last_machine{};             // on which the source of the last backup was accepted
};

// Fails if the backups in the catalog are those of another source. It also removes what the last
// writer has left unfinished, so the caller must have the claim.
Result<Start> find_start(const Repository& repository, Catalog& catalog, const Applicant& source);

}  // namespace banyan::backup
