// LiveTarget: writes the restored data into a running deployment, and then counts the keys there.
//
// Invariants   Unless it is told to replace, it changes no key, library or index that exists.
//              Unless eviction is allowed, it stops when the remaining keys cease to fit.
// Threads      One thread, which must not be that of the main loop. The calls block.
// Failure      The first error of a server ends the restore. What was written until then stays.
#pragma once

#include "programs/backup/restoring/piecewise.h"
#include "programs/backup/restoring/spool.h"
#include "programs/backup/restoring/target_check.h"

namespace banyan::backup {

struct LiveOutcome {
  std::uint64_t keys_written = 0;
  Tally existing{};  // the keys and libraries that were left as they are
  Tally left_out{};  // those that the target has refused, with `is_best_effort`
  Tally gone{};      // the keys that were written, and are not there at the end
  std::uint64_t evicted_keys = 0;
};

class LiveTarget final : public Target {
 public:
  // `check` must have finished before the first key is added.
  LiveTarget(const Repository& repository, Servers& servers, const TargetCheck& check,
             LiveOptions options, const ExtractionOptions& extraction);

  Result<> add_key(unsigned database, const store::Entry& entry, UnixMs expiry) override;
  Result<> add_function(const std::string& name, Bytes code) override;
  Result<> finish() override;

  bool has_begun() const { return has_begun_; }
  const LiveOutcome& outcome() const { return outcome_; }

 private:
  struct Item : DumpedKey {
    std::uint64_t memory_bytes = 0;
    UnixMs lasts_until = 0;  // the key cannot expire before this time, not even field by field
  };

  bool can_restore(const Item& item) const {
    return !check_.forbids_restore() && item.payload.size() <= argument_limit_;
  }
  Result<bool> add_large_key(const Item& item, const store::Entry& entry);
  Result<> begin();
  Result<> send_batch();
  Result<> await_batch();
  Result<> take(const Item& item, const Servers::Answer& answer);
  void note_gone(Bytes key, UnixMs end);
  Result<bool> judge(Bytes kind, Bytes name, const Servers::Answer& answer);
  Result<> note_written(const Item& item, const Address& server);
  Result<> check_primaries();
  Result<> count_keys(Bytes records);

  const Repository& repository_;
  Servers& servers_;
  const TargetCheck& check_;
  const LiveOptions options_;
  const std::optional<OtherClock> clock_;
  std::size_t argument_limit_ = SIZE_MAX;
  std::vector<Item> filling_, sent_;
  std::size_t filling_bytes_ = 0;
  std::future<Servers::Answers> answers_;  // for those of `sent_` that went with RESTORE
  Needs needs_;                            // of the remaining keys, where there is a limit
  Spool written_;                          // the names of keys, as records
  std::string last_written_;
  bool has_begun_ = false, has_used_commands_ = false;
  LiveOutcome outcome_;
};

}  // namespace banyan::backup
