// ParkedData: puts data back that a local expiry has moved from the keyspace to the journal
// (expiry.h). The merge then finds each key as if it had only been hidden.
//
// The rule     Parked data are put back unless a later write has replaced or removed them. An
//              expiry of another site counts too if its author had seen all earlier writes to the
//              key, because a copy of that site lacks the data as well.
// Invariants   No other site learns of this. It is logged as the outcome of a merge.
// Cost         Each expiry, and each write that follows one to the same hash, is read once.
// Threads      The caller is alone on the node.
#pragma once

#include "protocols/active/histories.h"

namespace banyan::active {

class ParkedData {
 public:
  ParkedData(std::string site, Journal& journal) : site_(std::move(site)), journal_(journal) {}

  // Call this before the merge. It returns false if it has only built a part of the index.
  bool restore_for(const Section& section, Block& out);
  // Restores data whose expiry is about to be trimmed, although a site whose clock is behind can
  // still renew them. Returns true if more may be left.
  bool restore_early(const Progress& stable, UnixMs final_before, Data& data);
  void restore_apart(const KeyName& name, Data& data);  // in a transaction of its own
  // For use within a merge, of which the write at `end` is the next.
  void restore(const KeyName& name, Block& out, Journal::Ref end = UINT64_MAX, Bytes writer = {});

  // By site, the time before which it cannot renew anything, so that fields may stay parked.
  std::map<std::string, UnixMs, std::less<>> passed;

 private:
  const std::string site_;
  Journal& journal_;
  std::map<KeyName, Journal::Ref> read_until_;  // the last expiry that was dealt with
  Journal::Number checked_until_ = 0;           // by restore_early()
};

}  // namespace banyan::active
