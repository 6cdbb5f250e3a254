// ChangeSorter: decides what to do with each command of one stream. A command is passed on, passed
// on for only some of its keys, or dropped. It may also make keys unsure (see copier.h).
//
// Invariants   A target server never receives a command that needs a key which that server is not
//              meant to have. If a wanted key misses the effect of a command, the key becomes
//              unsure.
// Threads      None.
#pragma once

#include "changes/copy_settings.h"
#include "changes/output.h"
#include "changes/slot_tenure.h"
#include "changes/unsure_keys.h"

namespace banyan::changes {

class ChangeSorter {
 public:
  // Describes keys that the source has deleted in a way that cannot be passed on as a command.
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

  // `was_sent` means that the target already has the change, but its effect there has not been
  // checked. `is_echo` means that another relay has brought it from the target.
  Loss take(const Change& change, bool was_sent, bool is_echo = false);
  // RedisJSON and valkey-json log the client's command, which can have another effect on another
  // product. Unless this replication id is Banyan's, each changed document therefore becomes
  // unsure.
  void set_history(Bytes replid);

 private:
  KeyAction action_for(const KeyView& key, std::int64_t offset) const;
  Loss take_keyless(const Command& command, bool was_sent);
  void take_keyed(const Command& command, std::int64_t offset, bool was_sent);
  bool builds_on_stray() const;
  void mark_derived_keys_unsure();

  Output& output_;
  UnsureKeys& unsure_;
  const Filter& filter_;
  const SlotTenure* const tenure_;
  const std::string shard_;
  const bool gives_values_, shares_target_, compares_changes_;
  bool rereads_documents_ = false;
  KeyUse use_;
  std::vector<bool> applied_;  // one entry for each key that the command changes
  std::vector<Command> passed_;
  std::deque<std::vector<Bytes>> narrowed_;  // the words of narrowed commands in passed_
};

}  // namespace banyan::changes
