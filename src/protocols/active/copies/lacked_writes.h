// LackedWrites: the writes in this site's journal that another site lacks, by key. They are read a
// few at a time before a replay (replay.h), while clients add more.
//
// How it works The index of the journal finds the writes to a key. The first thousands are kept as
//              they are, so that a short replay can be divided at any write. The others are folded
//              (folded_writes.h).
// Invariants   It holds no views of the journal, which may grow and be trimmed between two calls.
//              It is obsolete once the journal has forgotten slots.
// Threads      The same as for the site.
#pragma once

#include "protocols/active/copies/folded_writes.h"
#include "protocols/active/histories.h"

namespace banyan::active {

class LackedWrites {
 public:
  // `known` is what the other site has, and `trimmed` what has left our journal.
  LackedWrites(Progress known, Progress trimmed)
      : known_(std::move(known)), trimmed_(std::move(trimmed)) {}

  // Reads the writes that the key has got since the last call, as far as the journal is indexed.
  // Each takes some of the `work`. Returns false if that has run out. For `has_rivals`, see
  // FoldedWrites.
  bool read(const Journal& journal, const KeyName& name, bool has_rivals, std::size_t& work);
  std::size_t count() const { return count_; }  // of the writes that were read

  // Returns the time of the last of these writes that would leave a trace, or 0 if there is none.
  Time last_time(const KeyName& name) const;
  // Call this at most once for each key. The steps that `key` gets hold views of this object.
  void pass_to(const KeyName& name, ReplayedKey& key);

 private:
  struct Key {
    struct Trace {
      Bytes site;
      Writer writer;
      Time time;
    };
    FoldedWrites writes;
    std::vector<Trace> traces{};
    bool is_whole = false, is_revived = false, may_fold = true;
    // The replayed writes that end or limit a lifetime, and all writes other than deletions.
    Seen limits{}, others{};
    bool has_concurrent_limit = false;
    std::optional<Journal::Chain> search{};
    std::vector<Journal::Ref> unread{};  // the latest first
    Journal::Ref last = 0;
    Dot last_dot{};  // a write has a ref for each time that it names the key
    // The origin of the last write also applies to those that follow it in its section.
    Journal::Number origin_section = 0;
    Dot origin{};
  };
  // What is the same for all writes of a section.
  struct Source {
    Journal::Number number;
    Section section;  // without its bytes
    bool has_whole_keys;
    Slots obsolete;  // the slots in which the other site has all that the section covers
  };

  const Source& source(const Journal& journal, Journal::Number number);
  bool add(const KeyName& name, Key& key, const Source& from, const Write& write);
  static void note_shared(Key& key, const Dot& dot, const Write& write);
  void note_replayed(Key& key, Slot slot, const Author& by, const Edit& edit) const;
  static void trace(Key& key, const ReplayedKey::Step& step, const Edit& edit);

  const Progress known_, trimmed_;
  std::map<KeyName, Key> keys_;
  std::set<std::string, std::less<>> sites_;
  std::optional<Source> source_;
  std::size_t count_ = 0, replayed_ = 0;
};

}  // namespace banyan::active
