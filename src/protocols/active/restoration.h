// Restoration: what a site must write again when its restoration of a key loses to another one.
//
// Vocabulary   A key may expire in one site while other sites extend its lifetime. Each of those
//              sites then *restores* it by writing its whole value again. The later restoration
//              wins.
// The rule     A restoration replaces the additions that its site had made. If it loses, the site
//              repeats those additions that the winner had not seen.
// Threads      None. It holds views of the journal.
// Failure      Additions to lists and streams are not repeated.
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

  // Returns true if this write, which is taken next, restores the key.
  bool is_made_by(const Edit& edit, const Author& by) const;
  // Records this site's own restoration and the additions that it replaces. Call this before take()
  // of that write.
  void cover(const Edit& edit, const Author& by, std::vector<Addition> additions);
  // Takes each later write to the key. Returns the commands that this site must write after it.
  std::string take(const Edit& edit, const Author& by);

 private:
  std::string answer_to_winner(const Edit& edit, const Author& by);

  Dot expiry_;
  // The extenders that have not written since they saw the expiry.
  std::set<Writer> extenders_;
  std::optional<Dot> own_;
  Position own_end_ = 0;
  std::optional<UnixMs> own_deadline_;  // set only for a string
  std::vector<Addition> covered_;
};

}  // namespace banyan::active
