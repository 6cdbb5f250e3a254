// StreamHistory: the entries and groups of a stream while sites change it at the same time.
//
// How it works Entries merge as cells. One that belongs before the end of the stream is put there
//              by deleting what follows it and adding that again. An entry that a group
//              (group_history.h) has passed without seeing it waits for the group as a *late* one:
//              this site writes that it is pending for streams::kLateConsumer.
// Threads      None.
#pragma once

#include "protocols/active/group_history.h"

namespace banyan::active {

class StreamHistory {
 public:
  // `knows_key`: its author had seen all removals of the key. `is_shown`: the stream in the
  // keyspace has had the write already. Returns the entry that is lost to another one with its ID.
  std::optional<Conflict> take(const Write& write, const Edit& edit, const Author& by,
                               bool knows_key, bool is_shown);
  // With what is at rest.
  void remove_if(const std::function<bool(const Dot&)>& is_removed, bool is_shown);

  bool exists() const { return !additions_.empty(); }
  // Makes the stream in the keyspace, or its absence, what the history says. Returns what this site
  // must write.
  std::string show(const KeyPlace& place);

 private:
  using Id = values::StreamId;
  struct Kept {
    Dot dot;
    Bytes command, site;
  };

  void make_anew(const KeyPlace& place);
  void show_removals(const KeyPlace& place);
  void show_entries(const KeyPlace& place);
  std::string show_group(const KeyPlace& place, Bytes name, GroupHistory& group);

  std::map<Id, std::vector<Kept>> entries_;
  std::deque<std::pair<Dot, Id>> additions_;  // that make the stream exist
  std::vector<Kept> last_ids_;                // writes that set it, and no entry
  std::map<Bytes, GroupHistory> groups_;
  // The last trim. Another one that had seen the same finds nothing to remove below its ID.
  std::optional<std::pair<Author, Id>> trim_;

  // What the keyspace lacks.
  bool is_removed_ = false, is_made_ = false;
  std::set<Id> changed_;
  std::uint64_t new_entries_ = 0;  // also those that are gone again
  Id trimmed_below_;
  std::vector<Bytes> new_last_ids_;
};

}  // namespace banyan::active
