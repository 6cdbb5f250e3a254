// ChangeSorter: decides what becomes of each command of one stream. It is passed on, passed on for
// some of its keys, or left out; and it may make keys unsure.
//
// Invariants   A server gets no command that needs a key which it is not meant to have. Wherever a
//              wanted key does not get the effect of a command, that key becomes unsure.
// Threads      None.
#pragma once

#include "changes/copy_settings.h"
#include "changes/output.h"
#include "changes/slot_tenure.h"
#include "changes/unsure_keys.h"

namespace banyan::changes {

class ChangeSorter {
 public:
  // The source has deleted keys, in a way that cannot be passed on as a command.
  struct Loss {
    bool has_deleted = false;  // any of the wanted keys in the shard's slots may be gone
    bool needs_snapshot = false;
    std::optional<std::int64_t> database{};  // nullopt: all
    bool operator==(const Loss&) const = default;
  };

  // `tenure` is null unless the source has slots.
  ChangeSorter(Output& output, UnsureKeys& unsure, const CopySettings& settings,
               const SlotTenure* tenure, std::string shard)
      : output_(output),
        unsure_(unsure),
        filter_(settings.filter),
        tenure_(tenure),
        shard_(std::move(shard)),
        gives_values_(settings.gives_values),
        shares_target_(settings.shares_target),
        compares_changes_(settings.compares_changes) {}

  // `was_sent`: the target has the change already, but nobody has checked what it did there.
  Loss take(const Change& change, bool was_sent);

 private:
  Verdict judge(const KeyView& key, std::int64_t offset) const;
  Loss take_keyless(const Command& command, bool was_sent);
  void take_keyed(const Command& command, std::int64_t offset, bool was_sent);
  void spread_doubt();

  Output& output_;
  UnsureKeys& unsure_;
  const Filter& filter_;
  const SlotTenure* const tenure_;
  const std::string shard_;
  const bool gives_values_, shares_target_, compares_changes_;
  KeyUse use_;
  std::vector<bool> applied_;  // for each changed key of the command
  std::vector<Command> passed_;
  std::deque<std::vector<Bytes>> narrowed_;  // words of some of those
};

}  // namespace banyan::changes
