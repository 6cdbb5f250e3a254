// Electorate: one node's record of the voters of its group. It has the roster that is in force, and
// the list that the operator wants instead. Electorate decides which rosters replace ours, and
// Voter decides when a leader may create one.
//
// Vocabulary   A *wish* is a list of voters that this node's settings name but that is not in
//              force. A wish is *ordered* if it came from CONFIG SET rather than from an edited
//              file. *Former* lists were in force earlier, so a configuration file that names one
//              of them is outdated and does not express a wish.
// Invariants   The id of a bound group never changes, and the stamp of its roster only increases. A
//              wish is discarded when the list in force changes.
// Threads      None.
#pragma once

#include "protocols/quorum_mode/roster.h"

namespace banyan::quorum_mode {

// The membership data that a voter keeps across restarts.
struct Seat {
  std::string name{};  // the name under which this node has voted and confirmed writes
  Roster roster{};
  std::vector<Names> former{};  // the oldest first
  friend bool operator==(const Seat&, const Seat&) = default;
};

class Electorate {
 public:
  Electorate() = default;
  // `setting` is the value of repl-voters at the start. `new_group` is a random id, which is used
  // if this node founds a group.
  Electorate(Seat stored, const Names& setting, std::string new_group);

  const Seat& seat() const { return seat_; }
  const Roster& roster() const { return seat_.roster; }
  const Names& voters() const { return seat_.roster.voters; }
  const Names& wish() const { return wish_; }  // empty if there is no wish
  bool is_ordered() const { return is_ordered_; }
  const Names& setting() const { return wish_.empty() ? voters() : wish_; }
  std::size_t majority() const { return voters().size() / 2 + 1; }
  bool has(Bytes name) const { return has_name(voters(), name); }
  bool knows(Bytes name) const { return has(name) || has_name(wish_, name); }
  Names known() const;
  // Whether our group is bound and `theirs` belongs to a different one.
  bool is_other_group(const Roster& theirs) const;
  // Whether `theirs` supersedes our roster.
  bool is_behind(const Roster& theirs) const;

  void take_seat(std::string name) { seat_.name = std::move(name); }
  // Sets the voters that apply until a leader creates a roster.
  void assume(Names voters);
  void set_wish(Names voters, bool is_ordered);
  // Adopts the roster of another node if it supersedes ours. A node joins a group only as one of
  // its voters (`names_us`). Returns whether anything has changed.
  bool hear(const Roster& theirs, bool names_us);
  // Creates the next roster of the leader of `epoch`, with these voters.
  void issue_roster(Epoch epoch, Names voters);
  void bind() { seat_.roster.is_bound = true; }

 private:
  void set_list(Names voters);

  Seat seat_;
  Names wish_;
  bool is_ordered_ = false;
  std::string new_group_;
};

}  // namespace banyan::quorum_mode
