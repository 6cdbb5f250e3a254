// Roster: the membership record of a group, with its id and its voters. Leaders create rosters, and
// voters store them and pass them on.
//
// Vocabulary   The *name* of a voter is its address in repl-voters or, in a cluster without that
//              setting, its node id. The *stamp* of a roster consists of the epoch of the leader
//              that created it and a version number. A roster without a stamp only reflects the
//              settings. The first leader chooses a random id for the *group*. That id is *bound*
//              once a majority has stored it, and never changes from then on.
// Invariants   Names and epochs from outside must pass is_voter_name() and parse_voter_epoch().
// Threads      None; values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocols/quorum/epoch.h"

namespace banyan::quorum_mode {

using quorum::Epoch;
using Names = std::vector<std::string>;

// A replication id has twelve hexadecimal digits for the epoch, and eight for the group.
inline constexpr Epoch kLastEpoch{(std::uint64_t{1} << 48) - 1};
inline constexpr std::size_t kGroupDigits = 8;

struct Roster {
  std::string group{};  // empty if it is not known
  bool is_bound = false;
  Epoch epoch{};
  std::uint64_t version = 0;
  Names voters{};

  bool has_stamp() const { return epoch != Epoch{}; }
  bool is_newer_than(const Roster& other) const {
    return epoch != other.epoch ? epoch > other.epoch : version > other.version;
  }
  friend bool operator==(const Roster&, const Roster&) = default;
};

bool has_name(const Names& names, Bytes name);
// Returns the number of names that are in only one of the two lists.
std::size_t count_changes(const Names& a, const Names& b);
inline bool are_same(const Names& a, const Names& b) { return count_changes(a, b) == 0; }

bool is_node_id(Bytes name);
bool is_voter_name(Bytes name);
std::optional<Epoch> parse_voter_epoch(Bytes text);

// The text form is one line of words, separated by spaces.
std::string to_text(const Names& names);
std::string to_text(const Roster& roster);
std::optional<Names> parse_names(Bytes text);
std::optional<Roster> parse_roster(Bytes text);

}  // namespace banyan::quorum_mode
