// Peers: the record that a voter keeps of each other voter of its group: the last answer, the last
// confirmed offset, and when these and the last question arrived. It makes no decisions.
//
// Vocabulary   An answer is *recent* if it is no older than silence_max(). A voter without a recent
//              answer is *silent*. A voter is *in touch* if it has a recent answer and has also
//              sent this node a question within that time.
// Threads      None.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/time.h"
#include "protocols/quorum_mode/roster.h"

namespace banyan::quorum_mode {

// How far the data of a voter go. If a write is certain (voter.h) and one voter has it, then every
// voter with a higher rank has it too.
struct Rank {
  Epoch epoch{};  // in which the last byte was written
  std::int64_t offset = 0;
  friend auto operator<=>(const Rank&, const Rank&) = default;
};

struct Promise {
  Epoch epoch{};
  std::string candidate{};  // its address
  friend bool operator==(const Promise&, const Promise&) = default;
};

// What a voter says of itself, in answer to any question.
struct Answer {
  Promise promised;
  Rank rank{};
  bool is_sure = false;
  bool has_leader = false;
  Names voters{};  // its wish, or else those of its roster
  std::optional<Roster> roster{};
  std::string name{};         // of its seat
  bool is_ordered = false;    // its wish
  bool is_candidate = false;  // it asks for promises, or waits for a majority to do so
  bool has_slots = false;     // as a primary of a cluster; the driver fills this in
  friend bool operator==(const Answer&, const Answer&) = default;
};

struct Peer {
  std::optional<Answer> answer{};
  Instant answered_at{}, confirmed_at{};
  std::optional<Instant> asked_at{};  // when it last sent this node a question
  std::int64_t confirmed = 0;
};

class Peers {
 public:
  using Map = std::map<std::string, Peer>;
  static constexpr Duration kSilence = 2500ms;  // voters confirm each second, or at once
  // After its start, a voter waits so long for the answer of the one that may be the leader.
  static constexpr Duration kFirstAnswers = 1s;

  // How long a promise takes to reach a disk, which delays the answers.
  void set_slowness(Duration slowness) { slowness_ = slowness; }
  Peer& note_answer(const std::string& voter, const Answer& answer, Instant now);
  // Older versions do not say who asks.
  void note_nameless_question(Instant now) { asked_namelessly_at_ = now; }

  Map& all() { return peers_; }
  const Map& all() const { return peers_; }
  Duration silence_max() const { return kSilence + slowness_; }
  const Answer* recent_answer(const std::string& voter, Instant now) const;  // null: it is silent
  bool is_in_touch(const std::string& voter, Instant now) const;
  // Whether the first answers have just come, and that of this voter may still be on its way.
  bool may_answer_soon(const std::string& voter, Instant now) const;
  // Whether one has promised the epoch of `ours` to another candidate.
  bool has_rival_of(const Promise& ours) const;

 private:
  Map peers_;
  Duration slowness_{};
  std::optional<Instant> asked_namelessly_at_{};
  std::optional<Instant> first_answer_at_{};
};

}  // namespace banyan::quorum_mode
