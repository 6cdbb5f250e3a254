// Lookout: asks the primary of one shard for its offset, its slots, its replicas and its clock.
//
// Invariants   The slots of a sighting are those that the primary had at its offset.
// Threads      The loop's.
// Failure      trouble() says why the last question gave no sighting.
#pragma once

#include "base/backup_ages.h"
#include "changes/replies.h"
#include "programs/backup/recording/points.h"
#include "programs/backup/store/other_clock.h"

namespace banyan::backup {

class Lookout {
 public:
  Lookout(Loop& loop, const client::Login& login, const changes::Layout& layout, std::string shard);

  // Does nothing while an earlier question to the same server is open. Otherwise `done` follows,
  // unless another server is asked first. From time to time, the report goes with the question.
  void ask(const Address& primary, const std::optional<BackupAges>& report, Task done);
  bool is_busy() const { return line_.is_busy(); }
  // The shard has a key with the name of the slot map. If the source counts as one group, the
  // primary is asked for that map from now on.
  void suspect_slot_map() { suspects_slot_map_ = layout_.slots == 0; }
  // Whether the sighting may be that of a mere part of the source.
  bool doubts(const Sighting& sighting) const {
    return suspects_slot_map_ && !sighting.lacks_slot_map;
  }

  const std::optional<Sighting>& sighting() const { return sighting_; }
  const std::optional<Address>& replica() const { return replica_; }  // one that is in step
  std::uint64_t keys() const { return keys_; }
  std::uint64_t memory_bytes() const { return memory_bytes_; }
  const std::optional<OtherClock>& clock() const { return clock_; }
  // The primary holds back all writes, and waits for its replicas.
  bool sees_shutdown() const { return sees_shutdown_; }
  // The source was one group, and now has the map of sharded groups. There are no more sightings.
  bool has_become_sharded() const { return has_become_sharded_; }
  // Why the settings ts-* of a Redis cannot be read.
  const std::string& series_error() const { return series_error_; }
  const std::string& trouble() const { return trouble_; }

 private:
  enum class Product : std::uint8_t { unknown, redis_with_series, other };

  bool take_series_settings(Product product, changes::Replies& replies, Sighting& sighting);
  Result<> take(const changes::Replies& replies, Sighting sighting);
  Result<> take_slot_map(const resp::Value& reply);
  Result<std::shared_ptr<const SlotView>> read_slots(const resp::Value& reply) const;

  Loop& loop_;
  const changes::Layout& layout_;
  const std::string shard_;
  changes::ServerLine line_;
  Address asked_;
  Instant reports_at_{}, measures_at_{};
  std::optional<Sighting> sighting_;
  std::optional<Address> replica_;
  std::uint64_t keys_ = 0, memory_bytes_ = 0;
  std::optional<OtherClock> clock_;
  bool suspects_slot_map_ = false, has_become_sharded_ = false, sees_shutdown_ = false;
  Product product_ = Product::unknown;
  std::string trouble_, series_error_;
};

}  // namespace banyan::backup
