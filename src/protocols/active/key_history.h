// KeyHistory: the writes to one key that are not at rest, and the value that results from them. The
// rules are under "Merging" and "Expiry" in docs/internals/protocols/active-sites.md.
//
// Vocabulary   To *show* a history is to apply that value to the keyspace. An *answer* is a write
//              that this site must make in response to a write of another site. A *void* write has
//              no effect.
// Trimming     The journal may have lost writes that are concurrent with the first ones here. Only
//              the keyspace therefore knows the type of the key, and a removal that the keyspace
//              has already had may have left some data.
// Threads      None. It holds views of the journal.
#pragma once

#include <array>
#include <map>
#include <set>

#include "protocols/active/commuting.h"
#include "protocols/active/document_paths.h"
#include "protocols/active/expiry.h"
#include "protocols/active/list_history.h"
#include "protocols/active/renewals.h"
#include "protocols/active/stream_history.h"

namespace banyan::active {

// The work that remains for a key in addition to applying its outcome.
struct Findings {
  std::vector<Conflict> conflicts;
  std::vector<std::string> repairs;  // the names of the cells that need a repair
  bool repairs_deadline = false;
  std::string answer;  // commands that this site must write at once
};

class KeyHistory {
 public:
  // `list` may be null as long as no write concerns a list. `site` is the name of this site.
  KeyHistory(unsigned database, Bytes key, Bytes site, ListHistory* list)
      : database_(database), key_(key), site_(site), list_(list) {}

  // Call this before taking writes that the keyspace has already had.
  void set_shown_type(std::optional<Type> type) { shown_type_ = type; }
  // `is_shown` means that the write has already been applied to the keyspace.
  void take(const Write& write, const Edit& edit, const Author& by, bool is_shown, Findings& found);
  // Call this before take() of an expiry. Returns true if its data were renewed in time.
  bool is_renewed(const Edit& expiry, const Author& by, UnixMs now) const;
  // Returns true if this author has not seen a revival of the key that still stands.
  bool is_revived_behind(const Author& by) const;
  // Call this before take(). If the write removes the key, the result is the command that restores
  // the deadline, which the site writes only if a part of the key remains.
  std::string answer_to_removal(const Edit& edit, const Author& by, Data& data) const;
  // Returns true if show() may be postponed, so that one call covers many writes. That is allowed
  // for lists, for streams, and for a value that has to be rebuilt from many additions. Everything
  // else is shown after each write. `entry` is the key's entry in the keyspace.
  bool may_wait(const store::Entry* entry) const;
  void show(Block& out, Findings& found);
  // Returns the deadline that the key will have after show().
  UnixMs deadline_of(const store::Entry& entry) const {
    return has_new_deadline_ ? deadline() : entry.expiry();
  }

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
  };
  using Answers = std::map<Dot, Seen>;  // for an expiry, the revivals that answer it
  struct Revived {
    Author by;
    Bytes text;
    Bytes deadline{};  // the command that gives a field its deadline
  };
  struct Cell {
    std::vector<Value> values;
    std::map<Order, Changed> changes;
    std::map<Order, Changed> lapsed;  // the changes that servers have removed
    long double sum = 0, real_sum = 0;
    std::array<std::size_t, kChanges> counts{};  // by kind
    std::map<Change, Seen> changed;
    std::map<Bytes, Dot> bits;
    // The deadlines of a field that no later deadline had seen.
    std::vector<Changed> deadlines;
    Seen resets, beginnings;
    std::vector<Revived> revivals;  // those that no later one had seen
    Renewals renewals;              // only for a field
    Answers answers;
    Dot repaired;
    void count(const Changed& change, int times);
    std::size_t count(Change kind) const { return counts[static_cast<std::size_t>(kind)]; }
    bool is_empty() const { return values.empty() && changes.empty() && revivals.empty(); }
    Bytes longest_deadline() const {
      return std::ranges::max(deadlines, {}, &Changed::amount).command;
    }
  };
  struct Deadline {
    Dot dot;
    UnixMs at;
    bool is_outlived = false;  // by a beginning
  };
  struct Whole {
    Dot removal, end;  // the commands between them give the value
  };
  // A command that has yet to be applied to the keyspace, for a cell that is not rewritten as a
  // whole.
  struct Step {
    Bytes command, cell;
    std::optional<Author> repairer;
    Dot dot{};
  };
  using IsRemoved = std::function<bool(const Dot&)>;

  // Returns true if one of these beginnings makes a deadline of this author void.
  static bool outlive(const Seen& beginnings, const Author& by, UnixMs deadline);
  void remove_key(const Edit& edit, const Author& by, Findings& found);
  Seen take_whole(const Edit& edit, const Author& by);
  std::vector<Dot> beaten_by(const Edit& edit, const Author& by) const;
  bool take_type(const Edit& edit, const Author& by, Findings& found);
  void take_cell(const Write& write, const Edit& edit, const Edit::Cell& cell, const Author& by,
                 Findings& found);
  void take_change(const Write& write, const Edit& edit, Bytes name, const Author& by,
                   Findings& found);
  void remove_from(Bytes name, const IsRemoved& is_removed);
  void touch(Bytes cell);
  bool has_content() const;
  void report_conflict(Conflict::Kind kind, const Edit::Cell& cell, Bytes site,
                       Findings& found) const;

  // key_revival.cc
  void take_revival(const Write& write, const Edit& edit, const Author& by, bool applies);
  void revive_cells(const Write& write, const Edit& edit, const Author& by);
  void end_earlier_life(Beginning ended, const Edit& edit, const Author& by, Findings& found);
  void begin_key(const Author& by);
  void begin_field(Bytes name, const Author& by);
  const Revived& best_revival(const Cell& cell) const;
  void end_revivals(const Edit& removal, const Author& by, Findings& found);
  void end_revivals(const Edit::Cell& given, const Edit& removal, const Author& by,
                    Findings& found);

  void show_cells(Block& out, Findings& found);
  void show_cell(Bytes name, Block& out, Findings& found);
  bool replay_sum(Bytes name, Block& out, Findings& found);
  void replay(Bytes name, const Author* unseen_by, Block& out, Findings& found);
  void run_edits(std::set<Dot> dots, Block& out, Findings& found);
  bool run_change(Bytes command, Bytes name, Block& out, Findings& found) const;
  UnixMs deadline() const;

  const unsigned database_;
  const std::string key_;
  const Bytes site_;

  std::optional<Type> type_;  // the type of all data in the members below
  std::optional<Type> shown_type_;
  bool knows_all_ = false;  // the history covers everything that the keyspace has
  Bytes type_site_;         // the site that last added data of this type
  std::map<Bytes, Cell> cells_;
  // The additions to cells, by order and cell name.
  std::map<std::pair<Order, Bytes>, Dot> additions_;
  std::set<Bytes> repaired_;
  ListHistory* list_;
  std::unique_ptr<StreamHistory> stream_;
  std::size_t stream_cells_ = 0;  // the number of stream cells that were taken
  BloomAdditions items_;
  BitRanges ranges_;
  DocumentPaths paths_;
  std::vector<Deadline> deadlines_;
  std::map<Writer, std::vector<Whole>> wholes_;
  Renewals renewals_;
  Answers answers_;
  // The revivals that no removal has ended, and the cells that may have one.
  struct Standing {
    Position begin;
    Dot last;
    bool is_of_key;
  };
  std::vector<Standing> revivals_;
  std::set<Bytes> revived_;
  std::map<Dot, Bytes> replacements_;  // the values of LSET
  // These two are used only if there is a list. They hold all additions of higher types, and for
  // each writer of those, the additions to the list that it has made void.
  std::map<std::pair<Type, Order>, Dot> typed_;
  std::map<Writer, Seen> made_void_;
  std::array<Seen, kTypes> added_;
  Seen removals_, client_removals_, own_additions_, beginnings_;
  // The puts and removals of each cell by clients. They must outlast a time in which the key has
  // another type, because a revival can bring the former type back. An addition of a higher type
  // discards the puts: those that it had not seen are void, and every revival that is not void
  // itself has seen the others.
  std::map<std::pair<Type, Bytes>, Seen> client_puts_, client_removes_;
  std::size_t lapses_ = 0;  // counts revivals, whole values and the changes in `lapsed`

  bool has_own_expiry_ = false, has_own_client_ = false;  // among the writes of this site

  // The state of the current write.
  bool is_shown_ = true, is_new_to_list_ = false, is_by_client_ = true;
  // The changes that have not been applied to the keyspace yet.
  bool is_removed_ = false, has_new_deadline_ = false;
  std::set<Bytes> touched_;
  std::vector<Step> steps_;
};

}  // namespace banyan::active
