// Restoration: what a site must write again when its restoration of a key loses to another one.
//
// Vocabulary   A key may expire in one site while others extend its life. Each of those then
//              *restores* it, by writing its whole value again. The later restoration wins.
// The rule     A restoration replaces the additions that its site had made. If it loses, the site
//              makes those again that the winner had not seen.
// Threads      None. It holds views of the journal.
// Failure      Additions to lists and streams are not made again.
#pragma once

#include <set>

#include "protocols/active/edit.h"
#include "protocols/active/journal/journal.h"

namespace banyan::active {

class Restoration {
 public:
  struct Addition {
    Dot dot;
    Bytes cell;
    std::string command;
  };

  // `extenders` have given the key deadlines that this expiry had not seen.
  Restoration(const Dot& expiry, std::set<Writer> extenders)
      : expiry_(expiry), extenders_(std::move(extenders)) {}

  // Whether this write, which comes next, restores the key.
  bool is_made_by(const Edit& edit, const Author& by) const;
  // Before take() of the restoration of this site.
  void cover(const Edit& edit, const Author& by, std::vector<Addition> additions);
  // Takes each later write to the key. Returns the commands that this site must write behind it.
  std::string take(const Edit& edit, const Author& by);

 private:
  std::string answer_to_winner(const Edit& edit, const Author& by);

  Dot expiry_;
  std::set<Writer> extenders_;  // that have not written since they saw the expiry
  std::optional<Dot> own_;
  Position own_end_ = 0;
  std::optional<UnixMs> own_deadline_;  // of a string
  std::vector<Addition> covered_;
};

}  // namespace banyan::active
