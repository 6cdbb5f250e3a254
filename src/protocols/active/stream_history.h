// StreamHistory: the entries and groups of a stream while sites change it at the same time.
//
// How it works Entries merge as cells. One that belongs before the end of the stream is put there
//              by deleting what follows it and adding that again. Of concurrent positions of a
//              group the furthest counts, and an acknowledgement beats a concurrent delivery. An
//              entry that a group has passed without seeing it waits for the group as a *late* one
//              (streams::kLateConsumer).
// Threads      None.
#pragma once

#include <map>
#include <set>

#include "data/values/stream_id.h"
#include "protocols/active/data.h"
#include "protocols/active/journal.h"

namespace banyan::active {

class StreamHistory {
 public:
  // `is_shown`: the stream in the keyspace has had the write already.
  void take(const Write& write, const Edit& edit, const Author& by, bool is_shown);
  // With what is at rest.
  void remove_if(const std::function<bool(const Dot&)>& is_removed, bool is_shown);

  bool exists() const { return !additions_.empty(); }
  // Makes the stream in the keyspace, or its absence, what the history says.
  void show(unsigned database, Bytes key, Block& out);

 private:
  using Id = values::StreamId;
  struct Kept {
    Dot dot;
    Bytes command;
  };
  struct GroupWrite {
    Author by;
    Bytes command;
    bool only_forward = false;  // another site has moved the group meanwhile
  };
  struct Place {
    unsigned database;
    Bytes key;
    Block& out;
  };

  void take_group_write(const Write& write, const Author& by, bool is_shown);
  void make_anew(const Place& place);
  void show_removals(const Place& place);
  void show_entries(const Place& place);
  void show_group_write(const Place& place, const GroupWrite& write);

  std::map<Id, std::vector<Kept>> entries_;
  std::vector<std::pair<Dot, Id>> additions_;  // that make the stream exist
  std::vector<Kept> group_writes_;
  std::map<Bytes, Seen> moved_;                      // by group
  std::map<std::pair<Bytes, Bytes>, Seen> handled_;  // by group and entry

  // What the keyspace lacks.
  bool is_removed_ = false;
  std::set<Id> changed_;
  Id trimmed_below_;
  std::vector<GroupWrite> waiting_;
};

}  // namespace banyan::active
