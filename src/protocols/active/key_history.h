// KeyHistory: the writes to one key that are not at rest, and what the key holds because of them.
//
// The rule     A write replaces, and a removal removes, what its author had seen. What it had not
//              seen stays. So a cell holds the latest put that no other write has removed, and on
//              top of it all changes that none has removed. That does not depend on the order in
//              which the writes come, as long as each comes behind all that its author had seen.
// Changes      run as they come. Where their order matters (APPEND, sums of reals), a site that has
//              met concurrent ones writes a *repair*: the value that it has. The latest repair
//              counts, with the changes on top that it had not seen. It is void if a put or a
//              removal is concurrent with it, so it never brings back what was deleted.
// Types        An addition is void if one of a higher type is concurrent with it. Of concurrent
//              whole values (RENAME, SORT STORE) the latest stays.
// Deadlines    merge as a cell of their own, of which the longest counts. So do those of fields.
//              What survives a removal keeps the deadline that the key had where it was added.
// Trimming     may have taken writes that are concurrent with the first ones here. So only the
//              keyspace knows its type, and a removal that it has had may have left something.
// Threads      None. It holds views of the journal.
#pragma once

#include <array>
#include <map>
#include <set>

#include "protocols/active/bloom_additions.h"
#include "protocols/active/list_history.h"
#include "protocols/active/restoration.h"
#include "protocols/active/stream_history.h"

namespace banyan::active {

// What is left to do about a key, beside its outcome.
struct Findings {
  std::vector<Conflict> conflicts;
  std::vector<std::string> repairs;  // cells
  bool repairs_deadline = false;
  std::string answer;  // commands that this site must write at once
};

class KeyHistory {
 public:
  // `list` may be null until a write is one to a list. `site`: this one.
  KeyHistory(unsigned database, Bytes key, Bytes site, ListHistory* list)
      : database_(database), key_(key), site_(site), list_(list) {}

  // Of the key in the keyspace, before writes are taken that it has had.
  void set_shown_type(std::optional<Type> type) { shown_type_ = type; }
  // `is_shown`: the keyspace has had the write already.
  void take(const Write& write, const Edit& edit, const Author& by, bool is_shown, Findings& found);
  // Before take() of a removal by expiry: what this site must write behind it.
  std::string answer_to_expiry(const Edit& edit, const Author& by, Data& data) const;
  // Call this before take() of any other write. The result is empty unless that write removes the
  // key. It is then the command that restores the expiry time, which the site writes only if a part
  // of the key remains.
  std::string answer_to_removal(const Edit& edit, const Author& by, Data& data) const;
  // Lists and streams may be shown once for many writes, and so may a value that has to be built
  // anew from many additions. All else is shown after each write. `entry` is that of the keyspace.
  bool may_wait(const Edit& edit, const store::Entry* entry) const;
  void show(Block& out, Findings& found);

  const ListHistory* list() const { return list_; }
  std::size_t memory_bytes() const;  // an estimate, without the list

 private:
  using Order = std::pair<Writer, Position>;
  struct Value {
    Dot dot;
    Bytes text;
    Bytes site;
  };
  struct Changed {
    Dot dot;
    Bytes command;
    Change kind;
    long double amount;
    bool is_ours;
  };
  struct Cell {
    std::vector<Value> values;
    std::map<Order, Changed> changes;
    long double sum = 0, real_sum = 0;
    std::array<std::size_t, kChanges> counts{};  // by kind
    std::map<Change, Seen> changed;
    std::map<Bytes, Dot> bits;
    std::vector<Changed> deadlines;  // of a field: those that no other had seen
    Seen resets;
    Dot repaired;
    void count(const Changed& change, int times);
    std::size_t count(Change kind) const { return counts[static_cast<std::size_t>(kind)]; }
    bool is_empty() const { return values.empty() && changes.empty(); }
    Bytes longest_deadline() const {
      return std::ranges::max(deadlines, {}, &Changed::amount).command;
    }
  };
  struct Deadline {
    Dot dot;
    UnixMs at;
    bool is_ours;
  };
  struct Whole {
    Dot dot;
    Position end;
    bool has(const Dot& other) const {
      return other.writer == dot.writer && other.position > dot.position && other.position <= end;
    }
  };
  // What the keyspace lacks, beside whole cells.
  struct Step {
    Bytes command, cell;
    std::optional<Author> repairer;
  };
  using IsRemoved = std::function<bool(const Dot&)>;

  void follow_expiry(const Edit& edit, const Author& by, Findings& found);
  std::vector<Restoration::Addition> own_additions() const;
  void remove_key(const Edit& edit, const Author& by);
  void remove_if(const IsRemoved& is_removed, const Author& by);
  std::vector<Dot> beaten_by(const Edit& edit, const Author& by) const;
  bool take_type(const Edit& edit, const Author& by, Findings& found);
  void take_cell(const Write& write, const Edit& edit, const Edit::Cell& cell, const Author& by,
                 Findings& found);
  void take_change(const Write& write, const Edit& edit, Bytes name, const Author& by,
                   Findings& found);
  void remove_from(Bytes name, const IsRemoved& is_removed);
  void touch(Bytes cell);
  bool has_content() const;
  void lose(Conflict::Kind kind, const Edit::Cell& cell, Bytes site, Findings& found) const;

  void show_cells(Block& out, Findings& found);
  void show_cell(Bytes name, Block& out, Findings& found);
  bool replay_sum(Bytes name, Block& out, Findings& found);
  void replay(Bytes name, const Author* unseen_by, Block& out, Findings& found);
  bool run_change(Bytes command, Bytes name, Block& out, Findings& found) const;
  std::string answer_to_field_expiry(Bytes name, const Author& by, const store::Entry& entry,
                                     UnixMs now) const;
  UnixMs deadline() const;

  const unsigned database_;
  const std::string key_;
  const Bytes site_;

  std::optional<Type> type_;  // of all that is kept below
  std::optional<Type> shown_type_;
  bool knows_all_ = false;  // that the keyspace has
  Bytes type_site_;         // that added to it last
  std::map<Bytes, Cell> cells_;
  std::map<std::pair<Order, Bytes>, Dot> additions_;  // to cells, with their names
  std::set<Bytes> repaired_;
  ListHistory* list_;
  std::unique_ptr<StreamHistory> stream_;
  std::size_t stream_cells_ = 0;  // that it has taken
  BloomAdditions items_;
  std::unique_ptr<Restoration> restoration_;  // since another site has expired the key
  std::vector<Deadline> deadlines_;
  std::vector<Whole> wholes_;
  // If there is a list: all additions of higher types, and the list's own that each writer of
  // those has made void.
  std::map<std::pair<Type, Order>, Dot> typed_;
  std::map<Writer, Seen> made_void_;
  std::array<Seen, kTypes> added_;
  Seen removals_, own_additions_;

  // The present write.
  bool is_shown_ = true, is_new_to_list_ = false;
  // What the keyspace lacks.
  bool is_removed_ = false, has_new_deadline_ = false;
  std::set<Bytes> touched_;
  std::vector<Step> steps_;
};

}  // namespace banyan::active
