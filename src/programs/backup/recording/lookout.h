// Lookout: asks the primary of one shard for its offset, its slots and its replicas.
//
// Invariants   The slots of a sighting are those that the primary had at its offset.
// Threads      The loop's.
// Failure      trouble() says why the last question gave no sighting.
#pragma once

#include "base/backup_ages.h"
#include "changes/questions.h"
#include "programs/backup/recording/points.h"

namespace banyan::backup {

class Lookout {
 public:
  Lookout(Loop& loop, const client::Login& login, const changes::Layout& layout, std::string shard);

  // Does nothing while an earlier question to the same server is open. Otherwise `done` follows,
  // unless another server is asked first. From time to time, the report goes with the question.
  void ask(const Address& primary, const std::optional<BackupAges>& report, Task done);
  bool is_busy() const { return line_.is_busy(); }

  const std::optional<Sighting>& sighting() const { return sighting_; }
  const std::optional<Address>& replica() const { return replica_; }  // one that is in step
  std::uint64_t keys() const { return keys_; }
  // The source was one group, and now has the map of sharded groups. There are no more sightings.
  bool has_become_sharded() const { return has_become_sharded_; }
  const std::string& trouble() const { return trouble_; }

 private:
  Result<> take(const changes::Replies& replies, Sighting sighting);
  Result<std::shared_ptr<const SlotView>> read_slots(const resp::Value& reply) const;

  Loop& loop_;
  const changes::Layout& layout_;
  const std::string shard_;
  changes::ServerLine line_;
  Address asked_;
  Instant reports_at_{};
  std::optional<Sighting> sighting_;
  std::optional<Address> replica_;
  std::uint64_t keys_ = 0;
  bool has_become_sharded_ = false;
  std::string trouble_;
};

}  // namespace banyan::backup
