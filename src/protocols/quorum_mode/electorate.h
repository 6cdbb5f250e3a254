// Electorate: what one node knows of the voters of its group: the roster in force, and the list
// that the operator wants instead. It decides which rosters replace ours; Voter decides when a
// leader may make one.
//
// Vocabulary   A *wish* is a list that this node's settings name and that is not in force. It is
//              *ordered* if it came by CONFIG SET, and not from a file that was edited. *Former*
//              lists were in force once: a configuration file that names one is merely outdated.
//              A *stranger* has another group than ours, which is bound.
// Invariants   A bound group never changes, and within it the stamp only grows. A wish ends when
//              the list in force changes.
// Threads      None.
#pragma once

#include "protocols/quorum_mode/roster.h"

namespace banyan::quorum_mode {

// What outlasts a restart.
struct Seat {
  std::string name{};  // under which this node has voted and confirmed
  Roster roster{};
  std::vector<Names> former{};  // the latest last
  friend bool operator==(const Seat&, const Seat&) = default;
};

class Electorate {
 public:
  Electorate() = default;
  // `setting`: repl-voters at the start. `new_group`: a random id, for a group that this node
  // founds.
  Electorate(Seat stored, const Names& setting, std::string new_group);

  const Seat& seat() const { return seat_; }
  const Roster& roster() const { return seat_.roster; }
  const Names& voters() const { return seat_.roster.voters; }
  const Names& wish() const { return wish_; }  // empty: none
  bool is_ordered() const { return is_ordered_; }
  const Names& setting() const { return wish_.empty() ? voters() : wish_; }
  std::size_t majority() const { return voters().size() / 2 + 1; }
  bool has(Bytes name) const { return has_name(voters(), name); }
  bool knows(Bytes name) const { return has(name) || has_name(wish_, name); }
  Names known() const;
  bool is_stranger(const Roster& theirs) const;
  // Whether `theirs` is of a later history than ours.
  bool is_behind(const Roster& theirs) const;

  void take_seat(std::string name) { seat_.name = std::move(name); }
  // The list until a leader makes one.
  void assume(Names voters);
  void set_wish(Names voters, bool is_ordered);
  // Adopts the roster of another node if it is later. A node joins a group only as one of its
  // voters (`names_us`). True if anything has changed.
  bool hear(const Roster& theirs, bool names_us);
  // The leader of `epoch` has these voters.
  void decree(Epoch epoch, Names voters);
  void bind() { seat_.roster.is_bound = true; }

 private:
  void set_list(Names voters);

  Seat seat_;
  Names wish_;
  bool is_ordered_ = false;
  std::string new_group_;
};

}  // namespace banyan::quorum_mode
