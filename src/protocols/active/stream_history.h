// StreamHistory: the entries and groups of a stream while sites change it at the same time.
//
// How it works Entries merge as cells. To insert an entry before the end of the stream, the entries
//              after it are deleted and added again. If a group (group_history.h) has passed an
//              entry without seeing it, the entry is *late*. This site then logs it as pending for
//              streams::kLateConsumer, so that the group can still receive it.
// Threads      None.
#pragma once

#include "protocols/active/group_history.h"

namespace banyan::active {

class StreamHistory {
 public:
  // `knows_key` means that the write's author had seen all removals of the key, and `is_shown` that
  // the write has already been applied to the keyspace. If two entries have the same ID, returns
  // the one that loses.
  std::optional<Conflict> take(const Write& write, const Edit& edit, const Author& by,
                               bool knows_key, bool is_shown);
  // Takes one of the commands of a revival (expiry.h). Its entries give way to the deletions and
  // trims that are concurrent with it.
  void revive(const Write& write, const Edit& edit, const Author& by, bool is_shown);
  void remove(const Removed& removed, bool is_shown);  // also removes all that is at rest

  bool exists() { return sweep(), !additions_.empty(); }
  // Updates, creates or deletes the stream in the keyspace so that it matches the history. Returns
  // the commands that this site must write in response.
  std::string show(const KeyPlace& place);

 private:
  using Id = values::StreamId;
  struct Kept {
    Dot dot;
    Bytes command, site;
    bool is_revived = false;
  };

  bool is_deleted(Id id, const Author& unseen_by) const;
  void sweep();
  void make_anew(const KeyPlace& place);
  void show_removals(const KeyPlace& place);
  void show_entries(const KeyPlace& place);
  std::string show_group(const KeyPlace& place, Bytes name, GroupHistory& group);

  std::map<Id, std::vector<Kept>> entries_;
  std::deque<std::pair<Dot, Id>> additions_;  // the writes that make the stream exist
  std::vector<Kept> last_ids_;                // writes that set the last ID without adding an entry
  std::map<Bytes, GroupHistory> groups_;
  // The last trim. Another trim that had seen the same writes finds nothing to remove below this
  // ID.
  std::optional<std::pair<Author, Id>> trim_;
  std::map<Id, Seen> deletions_;
  std::optional<Removed> unswept_;
  // For each writer, the trims that no later one has exceeded.
  std::map<Writer, std::vector<std::pair<Dot, Id>>> trims_;

  // The changes that have not been applied to the keyspace yet.
  bool is_removed_ = false, is_made_ = false;
  std::set<Id> changed_;
  std::uint64_t new_entries_ = 0;  // includes entries that were deleted again
  Id trimmed_below_, last_new_;    // the last new entry may have been deleted again
  std::vector<Bytes> new_last_ids_;
};

}  // namespace banyan::active
