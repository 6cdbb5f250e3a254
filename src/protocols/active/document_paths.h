// DocumentPaths: the paths at which the edits of one document (document_edit.h) meet.
//
// The rule     A document is one cell whose edits are changes (key_history.h). Edits of different
//              places give the same text in any order, and so do integer sums and the replacements
//              of one value. Any other meeting needs a repair, which sends the whole document. That
//              includes new and removed members of one object, because members have an order.
//              An assignment acts in the order of the times: it undoes the earlier edits at and
//              below its place, and the later ones apply to its value.
//              A whole document undoes only the earlier edits that would discard a part of it.
// Limits       Only a pop finds its element again after concurrent edits have moved it. Other
//              edits keep their indexes, and such a meeting is reported as a conflict.
// Threads      None. It holds views of the journal.
#pragma once

#include <array>
#include <map>
#include <set>

#include "data/documents/document.h"
#include "protocols/active/data.h"
#include "protocols/active/journal/journal.h"

namespace banyan::active {

class DocumentPaths {
 public:
  // Returns false if the order of this write and a concurrent one may matter. `knows_base` says
  // that its author had seen all repairs and revivals of the document.
  bool take(const Write& write, const Author& by, bool knows_base);

  // Returns false for an edit that a put or a removal of the key has undone.
  using Stands = std::function<bool(const Dot&)>;
  // The write that has set the whole document, if the history has one.
  struct Base {
    Dot dot;
    Bytes value;
  };
  // Runs the edits that the keyspace lacks. Returns false if the document needs a repair.
  bool run(std::set<Dot> lacking, const Base& base, const Stands& stands, Block& out,
           std::vector<Conflict>& lost);
  std::size_t memory_bytes() const { return bytes_ + places_.size() * (sizeof(Place) + 160); }

 private:
  // What an edit does to a place. An edit of one of its descendants is `within` it.
  enum class Use : std::uint8_t { within, members, replace, sum, append, insert, pop, trim, other };
  static constexpr std::size_t kUses = 9;
  // This limits the work for one assignment. It loses if more later edits would have to run again.
  static constexpr std::size_t kRivalsMax = 64;
  struct Place {
    Place* parent = nullptr;
    std::array<Seen, kUses> uses{};
    Seen assignments{};
    std::set<Dot> edits{};  // here and below
  };
  struct Taken {
    Bytes command;
    unsigned database;
    Author by;
    const Place* place = nullptr;
    bool commutes = true, is_displaced = false, is_reported = false;
  };
  // What add_later() has found out about a place, so that a run stays linear.
  struct Search {
    Dot crowded_from;  // too many edits follow any assignment before this one
    bool is_complete = false;
  };

  static void use(Place& place, Use how, Taken& taken);
  static bool add_later(const Taken& assignment, const Stands& stands, std::set<Dot>& lacking,
                        Search& search);
  bool has_place(const Base& base, Bytes location);
  static void report(Taken& loser, const Taken* winner, std::vector<Conflict>& lost);
  const Taken* find_winner(const Taken& taken, const std::set<Dot>& lacking,
                           const Stands& stands) const;
  void report_earlier(const Taken& assignment, const Stands& stands, std::vector<Conflict>& lost);

  std::map<std::pair<const Place*, std::string>, Place> places_;  // by parent and step
  std::map<Dot, Taken> taken_;
  Dot parsed_dot_;
  documents::Document parsed_base_;
  std::size_t bytes_ = 0;
};

}  // namespace banyan::active
