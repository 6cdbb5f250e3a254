// Histories: those of keys with concurrent writes (key_history.h). Each is read from the journal as
// far back as a write needs, and kept while more such writes may come.
//
// Invariants   They can be read anew at any time. Only the history of a list cannot, once some of
//              its concurrent writes are trimmed: it begins with the journal, lasts until all that
//              it has taken is trimmed, and replicas keep it, too.
//              The writes that a list's history has not taken had seen all that it has.
// Cost         Constant for each write, on average, however long the journal is.
// Threads      None.
#pragma once

#include "protocols/active/key_history.h"

namespace banyan::active {

using KeyName = std::pair<unsigned, std::string>;
using Lists = std::map<KeyName, ListHistory>;

Author author_of(const Section& section, const Write& write, Bytes key);

class Histories {
 public:
  Histories(std::string site, const Journal& journal) : site_(std::move(site)), journal_(journal) {}

  struct Need {
    Journal::Number from = 0;          // the writes in the sections from there on
    Journal::Ref before = UINT64_MAX;  // that the keyspace has had
    bool list = false;
    Data* data = nullptr;  // none on a replica
  };
  bool has(const KeyName& name) const { return kept_.contains(name); }
  KeyHistory& at(const KeyName& name) { return kept_.at(name).history; }
  std::size_t length(const KeyName& name) const { return kept_.at(name).writes; }
  // False: read() would begin anew, and lose what the history has not shown.
  bool serves(const KeyName& name, const Need& need) const;
  // Up to `most` writes; false if more are left.
  bool read(const KeyName& name, Need need, std::size_t most = SIZE_MAX);
  // The write at `need.before`, after read().
  void take(const KeyName& name, const Need& need, const Write& write, const Edit& edit,
            const Author& by, Findings& found);
  // After it was shown: it goes if it is short, or much longer than recent writes have needed.
  void release(const KeyName& name);

  // False if that has undone the work of a read() that has not ended.
  bool after_trim(const Progress& trimmed);
  const Lists& lists() const { return lists_; }
  void replace(const Slots& slots, Lists lists);
  std::size_t memory_bytes() const { return bytes_ + garbage_.bytes; }

  // Long ones that have ended, for another thread to free. Otherwise the next trim does that.
  struct Garbage {
    std::vector<std::shared_ptr<void>> all;
    std::size_t bytes = 0;
  };
  Garbage take_garbage() { return std::exchange(garbage_, {}); }

  static constexpr std::size_t kWritesMin = 8;  // a shorter one is read again when it is needed

 private:
  struct Kept {
    KeyHistory history;
    Journal::Number from = 0, first = 0;  // the sections that it covers, and of its first write
    bool knows_keyspace = false;
    std::vector<Journal::Ref> unread{};      // the latest first
    std::optional<Journal::Chain> search{};  // for earlier ones, which must be read before those
    Journal::Ref last = 0;
    Dot last_dot{};  // a write has a ref for each time that it names the key
    std::size_t writes = 0, bytes = 0;
    // What was needed since its length was last judged, and when that is due again.
    Journal::Number needed = UINT64_MAX;
    std::size_t judged_at = 0;

    bool is_being_read() const { return search || !unread.empty(); }
  };

  Journal::Number last_taken(const KeyName& name, const ListHistory& list) const;
  Kept& open(const KeyName& name, const Need& need);
  bool find_unread(const KeyName& name, Kept& kept, std::size_t most);
  void take(Kept& kept, const Write& write, const Edit& edit, const Author& by, bool is_shown,
            Findings& found);
  void drop(const KeyName& name);

  const std::string site_;
  const Journal& journal_;
  std::map<KeyName, Kept> kept_;
  Lists lists_;
  // To be looked at when that section is trimmed.
  std::set<std::pair<Journal::Number, KeyName>> kept_until_, lists_until_;
  std::size_t bytes_ = 0;
  Garbage garbage_;
};

}  // namespace banyan::active
