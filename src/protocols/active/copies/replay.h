// Replay: keeps the writes that a site cannot merge with its copy of another site, because their
// authors had not seen all that the other site has trimmed. The rules are under "Full copies" in
// docs/internals/protocols/active-sites.md, and in untraced_key.h for changes without a trace.
//
// Vocabulary   *Ours* is what this site had before the copy, and *theirs* is what it has copied. A
//              key is *contested* if they may have changed it by a write that we lacked.
// Threads      The caller is alone on the node. It holds views of their journal.
#pragma once

#include "protocols/active/copies/lacked_writes.h"
#include "protocols/active/copies/replayed_key.h"
#include "protocols/active/site.h"

namespace banyan::active {

class Replay {
 public:
  // `ours` has read all writes to the keys that they lack. `their_all` has the traces of all their
  // writes, including those in their journal.
  Replay(const Site& site, const SlotState& theirs, LackedWrites& ours, const Traces& their_all,
         Data& data);

  // Call this for each key of either site, before it is replaced. `is_copied` says that they have
  // it.
  void remember(const KeyName& name, bool is_copied);
  // Replays the writes that `merged` lacks, as a section of `writer`.
  void write(const Progress& merged, Writer writer, bool has_functions, Block& out);

 private:
  void add_our_steps(const Progress& merged);
  void add_steps(const Section& section);  // theirs
  void report_flushes(const Progress& merged);
  void write_key(const KeyName& name, ReplayedKey& key);
  void write_folds(const KeyName& name, const ReplayedKey& key);
  void write_libraries(const Progress& merged);

  const Site& site_;
  const SlotState& theirs_;
  LackedWrites& ours_;
  std::optional<LackedWrites> unmerged_;  // used instead if some of ours could be merged
  const Traces& their_all_;
  Data& data_;
  Replayed out_;
  const Progress has_ = site_.has().only(theirs_.slots);
  // The slots in which they lack writes that we have trimmed.
  const Slots overflowed_ = theirs_.has.lacking(site_.trimmed()).only(has_);
  // What is at rest there, in the slots where we lack some of it. It has left no traces.
  const Progress untraced_ = theirs_.rested.only(has_.lacking(theirs_.rested));
  const Slots unrelated_ = theirs_.has.lacking(site_.rested());  // our changes may have no traces
  // Those of these slots in which only we have lost data, so that ours may be an old backup.
  const Slots outdated_ = unrelated_.only(has_.lacking(theirs_.confirmed))
                              .without(theirs_.has.lacking(site_.confirmed()));
  const Traces our_trimmed_ = site_.traces().only(has_);
  std::map<KeyName, ReplayedKey> keys_;
  std::map<KeyName, std::string> renewed_;  // our values that they may have let expire
  const std::map<std::string, std::string> libraries_ = data_.libraries();
  Cover cover_;
};

}  // namespace banyan::active
