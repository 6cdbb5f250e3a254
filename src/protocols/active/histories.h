// Histories: the histories of keys with concurrent writes (key_history.h). Each is read from the
// journal as far back as a write needs, and is kept while more such writes may arrive.
//
// Invariants   A history can be read again from the journal at any time. The exception is the
//              history of a list, once some of its concurrent writes are trimmed. That history
//              therefore starts at the beginning of the journal, is kept until all its writes are
//              trimmed, and is kept by replicas too. A write that a list's history has not taken
//              had seen all writes that the history has.
// Cost         Constant for each write, on average, however long the journal is.
// Threads      None.
#pragma once

#include "protocols/active/key_history.h"

namespace banyan::active {

using KeyName = std::pair<unsigned, std::string>;
using Lists = std::map<KeyName, ListHistory>;

// Returns the edits that a write makes to a key. There may be several, as in MSET a 1 a 2.
std::vector<Edit> edits_of(const Write& write, Bytes key);
// Returns the site of the last such write to the key that `known` lacks, among those in the index.
std::optional<Bytes> site_of_last(const Journal& journal, unsigned database, Bytes key,
                                  const std::function<bool(const Edit&)>& is_such,
                                  const Progress& known = {}, int writes_max = 1024,
                                  Bytes only_site = {});
Author author_of(const Section& section, const Write& write, Bytes key);

class Histories {
 public:
  Histories(std::string site, Journal& journal) : site_(std::move(site)), journal_(journal) {}

  struct Need {
    Journal::Number from = 0;          // the history must cover the sections from this one on
    Journal::Ref before = UINT64_MAX;  // the keyspace has had the writes before this one
    bool list = false;
    Data* data = nullptr;  // null on a replica
  };
  Bytes site() const { return site_; }
  bool has(const KeyName& name) const { return kept_.contains(name); }
  KeyHistory& at(const KeyName& name) { return kept_.at(name).history; }
  std::size_t length(const KeyName& name) const { return kept_.at(name).writes; }
  // Returns false if read() would start the history again, and so lose the changes that it has not
  // yet applied to the keyspace.
  bool serves(const KeyName& name, const Need& need) const;
  // Reads up to `most` writes. Returns false if more are left.
  bool read(const KeyName& name, Need need, std::size_t most = SIZE_MAX);
  // Adds the write at `need.before` to the history. read() must have finished first.
  void take(const KeyName& name, const Need& need, const Write& write, const Edit& edit,
            const Author& by, Findings& found);
  // Called after the history was applied to the keyspace. The history is dropped if it is short, or
  // much longer than recent writes have needed.
  void release(const KeyName& name);
  void drop(const KeyName& name);

  // Drops the histories that a trim has made obsolete. Returns false if that has discarded the work
  // of an unfinished read().
  bool after_trim(const Progress& trimmed);
  const Lists& lists() const { return lists_; }
  void replace(const Slots& slots, Lists lists);
  std::size_t memory_bytes() const { return bytes_ + garbage_.bytes; }

  // Long histories that were dropped, for another thread to free. If they are not taken, the next
  // trim frees them.
  struct Garbage {
    std::vector<std::shared_ptr<void>> all;
    std::size_t bytes = 0;
  };
  Garbage take_garbage() { return std::exchange(garbage_, {}); }

  // A shorter history is not kept, but read again when it is needed.
  static constexpr std::size_t kWritesMin = 8;

 private:
  struct Kept {
    KeyHistory history;
    // The first section that the history covers, and the section of its first write.
    Journal::Number from = 0, first = 0;
    bool knows_keyspace = false;
    std::vector<Journal::Ref> unread{};  // the latest first
    // The search for earlier writes, which must be read before those in `unread`.
    std::optional<Journal::Chain> search{};
    Journal::Ref last = 0;
    Dot last_dot{};  // a write has a ref for each time that it names the key
    std::size_t writes = 0, bytes = 0;
    // The earliest section that was needed since the length of the history was last checked, and
    // the number of writes at which the next check is due.
    Journal::Number needed = UINT64_MAX;
    std::size_t judged_at = 0;

    bool is_being_read() const { return search || !unread.empty(); }
  };

  Journal::Number last_taken(const KeyName& name, const ListHistory& list) const;
  Kept& open(const KeyName& name, const Need& need);
  bool find_unread(const KeyName& name, Kept& kept, std::size_t most);
  void take(Kept& kept, const Write& write, const Edit& edit, const Author& by, bool is_shown,
            Findings& found);

  const std::string site_;
  Journal& journal_;
  std::map<KeyName, Kept> kept_;
  Lists lists_;
  // Each history is examined again when the section with this number is trimmed.
  std::set<std::pair<Journal::Number, KeyName>> kept_until_, lists_until_;
  std::size_t bytes_ = 0;
  Garbage garbage_;
};

}  // namespace banyan::active
