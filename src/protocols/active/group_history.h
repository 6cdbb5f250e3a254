// GroupHistory: one consumer group of a stream while sites change it at the same time.
//
// The rule     XGROUP DESTROY, or a removal of the key, removes the group that its author had seen,
//              together with all concurrent changes to that group. A concurrent CREATE survives. Of
//              concurrent positions the furthest wins, and of concurrent deliveries the latest. An
//              acknowledgement wins over a concurrent delivery.
// Threads      None. It holds views of the journal.
#pragma once

#include <deque>
#include <map>
#include <set>

#include "data/values/stream_id.h"
#include "protocols/active/data.h"
#include "protocols/active/journal/journal.h"

namespace banyan::active {

// The key to which a history applies its outcome, and the block that collects the commands.
struct KeyPlace {
  unsigned database;
  Bytes key;
  Block& out;

  const values::StreamValue* stream() const { return out.data().find_stream(database, key); }
  void run(std::initializer_list<Bytes> words) const { out.run(database, words); }
};

// The writes that removals have ended. A history only notes them here, and *sweeps* them out before
// it is shown, so that a long series of removals costs one pass.
struct Removed {
  Seen seen{};
  std::map<std::pair<Writer, Position>, Position> runs{};  // single ranges; the key is their end

  static Removed by(const Author& author);  // all that it had seen before this write
  void add(const Removed& other);
  bool has(const Dot& dot) const;
};

class GroupHistory {
 public:
  using Id = values::StreamId;
  static std::optional<Bytes> group_of(const Write& write);

  // `knows_key` means that the author of the write had seen all removals of the key.
  void take(const Write& write, const Author& by, bool knows_key, bool is_shown);
  void remove(const Removed& removed, bool is_shown);  // also removes all that is at rest
  // Called when a missing entry may have returned, which makes a delivery of it valid again.
  void on_entry(Id id);

  // Updates the group in the keyspace. Returns the range of IDs that the group has passed as a
  // result, which excludes the first ID and includes the second. `claimed` gets the new deliveries.
  std::pair<Id, Id> show(const KeyPlace& place, Bytes name, std::vector<Id>& claimed);
  // Returns true if the group has moved past an entry without having seen it, and has never
  // delivered it.
  bool has_missed(Id id, const Dot& added) const;

 private:
  struct Kept {
    Author by;
    Bytes command;
  };
  struct Claim {
    bool is_delivery;  // otherwise the claim only marks the entry as late
    Dot dot;
    Bytes command;
    friend auto operator<=>(const Claim&, const Claim&) = default;
  };
  struct Delivery {
    Seen acknowledgements;
    std::vector<Claim> claims;
  };

  bool knows_creation(const Author& by) const;
  void sweep();
  void apply(const Write& write, const Author& by, bool is_shown);
  void show_consumers(const KeyPlace& place, Bytes name);

  std::deque<Kept> writes_;
  Seen destructions_;
  Removed removed_;
  std::size_t unswept_ = 0;  // the number of writes before the last removal
  // The state that is derived from writes_.
  std::vector<Dot> creations_;
  std::vector<std::pair<Author, Id>> positions_;
  std::map<Id, Delivery> deliveries_;

  // The changes that have not been applied to the keyspace yet.
  bool is_changed_ = false, is_removed_ = false, has_moved_ = false;
  std::set<Id> changed_;
  std::vector<Bytes> consumer_writes_;
};

}  // namespace banyan::active
