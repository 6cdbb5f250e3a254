// GroupHistory: one consumer group of a stream while sites change it at the same time.
//
// The rule     XGROUP DESTROY, and a removal of the key, remove the group that they had seen, with
//              all that was done to it meanwhile; a concurrent CREATE stays. Of concurrent
//              positions the furthest counts, of deliveries the latest, and an acknowledgement
//              beats a concurrent delivery.
// Threads      None. It holds views of the journal.
#pragma once

#include <deque>
#include <map>
#include <set>

#include "data/values/stream_id.h"
#include "protocols/active/data.h"
#include "protocols/active/journal/journal.h"

namespace banyan::active {

// Where a history shows its outcome.
struct KeyPlace {
  unsigned database;
  Bytes key;
  Block& out;
};

class GroupHistory {
 public:
  using Id = values::StreamId;
  static std::optional<Bytes> group_of(const Write& write);

  // `knows_key`: its author had seen all removals of the key.
  void take(const Write& write, const Author& by, bool knows_key, bool is_shown);
  // With what is at rest.
  void remove_if(const std::function<bool(const Dot&)>& is_removed, bool is_shown);
  // An entry that was missing may be back, and a delivery of it is valid again.
  void on_entry(Id id);

  // Returns the IDs that the group has passed by this: behind the first, up to the second.
  std::pair<Id, Id> show(const KeyPlace& place, Bytes name);
  // Whether the group stands behind an entry that was added unseen, and never gave it out.
  bool has_missed(Id id, const Dot& added) const;

 private:
  struct Kept {
    Author by;
    Bytes command;
  };
  struct Claim {
    bool is_delivery;  // else it only marks the entry as late
    Dot dot;
    Bytes command;
    friend auto operator<=>(const Claim&, const Claim&) = default;
  };
  struct Delivery {
    Seen acknowledgements;
    std::vector<Claim> claims;
  };

  bool knows_creation(const Author& by) const;
  void apply(const Write& write, const Author& by, bool is_shown);
  void show_consumers(const KeyPlace& place, Bytes name);

  std::deque<Kept> writes_;
  Seen destructions_;
  // What follows from writes_.
  std::vector<Dot> creations_;
  std::vector<std::pair<Author, Id>> positions_;
  std::map<Id, Delivery> deliveries_;

  // What the keyspace lacks.
  bool is_changed_ = false, is_removed_ = false, has_moved_ = false;
  std::set<Id> changed_;
  std::vector<Bytes> consumer_writes_;
};

}  // namespace banyan::active
