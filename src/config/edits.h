// EditLedger: keeps a node from overwriting what an administrator has edited in one of its files.
// It is a three-way merge of the file as the node last read or wrote it, the file as it is now, and
// the running values.
//
// Vocabulary   An *item* is what is merged as a whole, such as a setting or a user. It is *edited*
//              if the file says something else about it than before, and *changed* if the running
//              node does. Items that make sense only together form a *unit*. A unit that is both
//              edited and changed, to different values, is a *conflict*.
// Invariants   An edited unit stays as the file has it, through any number of rewrites, unless it
//              is a conflict that the running value wins. Every conflict gives a note.
// Threads      None.
// Failure      None.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace banyan::config {

// By name. A value is only compared with earlier values from the same source.
using Items = std::map<std::string, std::string>;

// A line for the log. It names items, but not their values, which may be secret.
struct RewriteNote {
  std::string text;
  bool is_conflict = false;
};
using RewriteNotes = std::vector<RewriteNote>;

class EditLedger {
 public:
  struct Rules {
    using Test = std::function<bool(const std::string&)>;
    std::function<std::string(const std::string&)> unit_of;
    Test agrees;          // whether the file gives the running value of an item
    Test running_wins;    // in a conflict about a unit
    Test is_only_record;  // the unit is no setting but the node's memory, and cannot be edited
  };
  struct Merge {
    std::set<std::string> kept;  // the items that must stay as the file has them
    RewriteNotes notes;
  };

  EditLedger() = default;
  EditLedger(Items file, Items running) : file_(std::move(file)), running_(std::move(running)) {}

  bool is_edited(const std::string& item, const Items& file) const;
  // `path` is for the notes.
  Merge merge(const std::string& path, const Items& file, const Items& running,
              const Rules& rules) const;
  // The merged file has been written, and has the items `file`.
  void note_written(const Merge& merge, Items file, Items running);

 private:
  Items file_, running_;  // each item as it was when the two last agreed
};

}  // namespace banyan::config
