// Peers: the record that a voter keeps of each other voter of its group: the last answer, the last
// confirmed offset, and when these and the voter's last request arrived. It makes no decisions.
//
// Vocabulary   An answer is *recent* if it is no older than silence_max(). A voter without a recent
//              answer is *silent*. A voter is *in touch* if it has a recent answer and has also
//              sent this node a request within that time.
// Threads      None.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/time.h"
#include "protocols/quorum/timing.h"
#include "protocols/quorum_mode/roster.h"

namespace banyan::quorum_mode {

// The position that the data of a voter have reached. If one voter has a write that is certain (see
// voter.h), then every voter with a higher rank has that write too.
struct Rank {
  Epoch epoch{};  // the epoch in which the last byte was written
  std::int64_t offset = 0;
  friend auto operator<=>(const Rank&, const Rank&) = default;
};

struct Promise {
  Epoch epoch{};
  std::string candidate{};  // the name of the candidate
  friend bool operator==(const Promise&, const Promise&) = default;
};

// The state that a voter reports in its reply to any request.
struct Answer {
  Promise promised;
  Rank rank{};
  bool is_sure = false;
  bool has_leader = false;
  Names voters{};  // its wish if it has one, otherwise the voters of its roster
  std::optional<Roster> roster{};
  std::string name{};         // the name in its Seat
  bool is_ordered = false;    // whether its wish came from CONFIG SET
  bool is_candidate = false;  // it is requesting promises, or waiting for a majority to ask
  bool has_slots = false;     // it is a cluster primary with slots; the driver sets this
  friend bool operator==(const Answer&, const Answer&) = default;
};

struct Peer {
  std::optional<Answer> answer{};
  Instant answered_at{}, confirmed_at{};
  std::optional<Instant> asked_at{};  // when it last sent this node a request
  std::int64_t confirmed = 0;
};

class Peers {
 public:
  using Map = std::map<std::string, Peer>;
  static constexpr Duration kSilence =
      quorum::kAckPeriod * 5 / 2;  // allows for one lost confirmation
  // After its start, a voter waits this long for the answer of the voter that may be the leader.
  static constexpr Duration kFirstAnswers = 1s;

  // Sets the time that it takes to persist a promise, by which answers may be delayed.
  void set_slowness(Duration slowness) { slowness_ = slowness; }
  Peer& note_answer(const std::string& voter, const Answer& answer, Instant now);
  // Records a request in the short form, which does not name its sender.
  void note_nameless_question(Instant now) { asked_namelessly_at_ = now; }

  Map& all() { return peers_; }
  const Map& all() const { return peers_; }
  Duration silence_max() const { return kSilence + slowness_; }
  const Answer* recent_answer(const std::string& voter, Instant now) const;  // null if it is silent
  bool is_in_touch(const std::string& voter, Instant now) const;
  // Whether the first answers have only just arrived, so that this voter's may still be in transit.
  bool may_answer_soon(const std::string& voter, Instant now) const;
  // Whether any voter has promised the epoch of `ours` to another candidate.
  bool has_rival_of(const Promise& ours) const;

 private:
  Map peers_;
  Duration slowness_{};
  std::optional<Instant> asked_namelessly_at_{};
  std::optional<Instant> first_answer_at_{};
};

}  // namespace banyan::quorum_mode
