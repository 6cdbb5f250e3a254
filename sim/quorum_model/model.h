// The protocol of src/protocols/quorum_mode without its code: three voters in 16 bytes, so that all
// states of a few epochs, writes and a crash of each voter can be visited.
//
// Vocabulary   A *record* is a write, or the marker of an epoch. Each log is a prefix of a leader's
//              log, so its last record names it: a *rank* is epoch * 8 + records of that epoch.
// Method       A voter may do all that the real one may, and more; so what holds here holds there.
//              - It takes records from the log of any leader that its promise allows, whenever it
//                likes, also from a dead one. That stands for links, delays and chains of replicas.
//              - It asks for any later epoch, whatever it does. Giving up is part of the next step.
//              - A promise whose answer is not used would only forbid steps: there is none. One
//                that is used is given and counted in one step, and its candidate leads any time
//                later. The question comes with the first answer.
//              - What a leader and a voter both have is certain at once.
//              - A voter that is not sure hears of each leader at once.
//              - With appendfsync always, the log of a voter is what its disk will have at the
//                crash, which is then no more than giving up. What it has beyond that in memory
//                shows in two ways only: a leader may begin with any log that ranks as high as the
//                votes or higher, and its own log may stay behind the one that it sends.
//              - Only crashes that make a voter unsure are steps, and counted. Any voter may have
//                one of either kind.
//              - States that differ in the names of the voters count once.
// Invariants   An epoch has one leader. What is certain only grows, and is in the log of every
//              leader of a later epoch.
// Threads      None.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace banyan::sim::voting_model {

inline constexpr unsigned kEpochsMax = 4, kWritesMax = 6, kVoters = 3;

// Rules that a search can break, to show that it notices.
enum class Mutant : std::uint8_t {
  none,
  votes_twice,
  forgets_its_promise,
  confirms_to_old_leaders,
  confirms_before_the_disk,
  certain_before_the_marker,  // needs four epochs
  longest_log_wins,
  leads_before_it_has_fetched,
  fetches_any_snapshot,
  sure_after_a_restart,
  sure_when_it_hears_a_leader,
};
inline constexpr std::array<std::string_view, 11> kMutantNames = {"none",
                                                                  "votes-twice",
                                                                  "forgets-its-promise",
                                                                  "confirms-to-old-leaders",
                                                                  "confirms-before-the-disk",
                                                                  "certain-before-the-marker",
                                                                  "longest-log-wins",
                                                                  "leads-before-it-has-fetched",
                                                                  "fetches-any-snapshot",
                                                                  "sure-after-a-restart",
                                                                  "sure-when-it-hears-a-leader"};

struct Bounds {
  unsigned epochs = 3, writes = 4, crashes = 3;  // a voter crashes once at most
  Mutant mutant = Mutant::none;
};

using Rank = std::uint8_t;
enum class Role : std::uint8_t { following, asking, elected, leading };

struct Voter {
  Role role = Role::following;
  bool has_crashed = false, is_sure = true;
  std::uint8_t promise = 0;
  Rank log = 0;
  Rank missing = 0;        // with this it is sure again; 0: it has heard of no leader
  Rank wanted = 0;         // the highest of the votes
  std::uint8_t voter = 0;  // while asking: the one that has answered
};

struct State {
  std::array<Voter, kVoters> voters{};
  // By epoch: what its leader began with, and has by now; 0: there was none.
  std::array<Rank, kEpochsMax + 1> base{}, end{};
  Rank certain = 0;
};

using Packed = std::array<std::uint64_t, 2>;
Packed pack(const State& state);
State unpack(Packed packed);
std::string describe(const State& state);

struct Step {
  State next;
  const char* name;
  const char* violation;  // null: none
};
// Replaces `out` with all that can happen next.
void find_steps(const State& state, const Bounds& bounds, std::vector<Step>& out);

}  // namespace banyan::sim::voting_model
