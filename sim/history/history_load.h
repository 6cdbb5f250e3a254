// HistoryLoad: clients that ask one node all kinds of things at once, while one of them, the
// steward, pauses, demotes, kills, unblocks, flushes and restarts; and the judge of what they were
// told.
//
// Vocabulary   A *round* begins with an empty node, and ends when all is quiet; its history is then
//              judged as a whole.
//              Troubles are what clients do to each other, and the steward to all; each round draws
//              some of those allowed.
// Threads      The loop's.
// Failure      A node that ends must be started again by others, with its data, on the same port.
#pragma once

#include <set>

#include "base/rng.h"
#include "sim/history/history_client.h"
#include "sim/history/history_follower.h"

namespace banyan::sim {

enum class Trouble : std::uint8_t {
  listen,
  block,
  rename,
  flush,
  swap,
  silence,
  pause,
  role,
  kill,
  unblock,
  shutdown
};
inline constexpr std::array<Bytes, 11> kTroubleNames{"listen", "block",   "rename",  "flush",
                                                     "swap",   "silence", "pause",   "role",
                                                     "kill",   "unblock", "shutdown"};

class HistoryLoad {
 public:
  struct Habits {
    std::uint64_t seed = 1;
    std::size_t clients = 24;
    std::set<Trouble> troubles;
    Duration round = 1s;
    std::size_t operations_max = 60'000;  // of a round
  };
  // on_fault hears, in words, of a history that no serial order explains. The load then ends.
  HistoryLoad(Loop& loop, const Address& node, const Habits& habits,
              std::function<void(const std::string&)> on_fault);

  void start();
  std::uint64_t rounds() const { return rounds_; }
  std::uint64_t rounds_unjudged() const { return rounds_unjudged_; }
  std::uint64_t operations() const { return operations_; }
  std::string troubles() const;  // of this round, by name
  const History& history() const { return *history_; }

 private:
  enum class State : std::uint8_t { clearing, working, ending, reading, over };
  enum class Part : std::uint8_t { worker, looker, waiter, listener, renamer, sweeper, steward };
  struct Guest {
    Part part;
    std::unique_ptr<HistoryClient> client;
    std::string channel{};     // that it listens to
    std::deque<Words> plan{};  // of the steward; without words, to do nothing for a moment
  };

  void tick();
  void clear();
  void ask_to_clear();
  void begin_round();
  void see_to_guests();
  void end_round();
  void judge();
  void add_guest(Part part);
  void go_on(Guest& guest);

  // What a guest asks next.
  void work(HistoryClient& client);
  void rename(HistoryClient& client);
  void look(HistoryClient& client);
  void sweep(HistoryClient& client);
  void wait(HistoryClient& client);
  void listen(Guest& guest);
  void care(Guest& guest);
  std::string fresh() { return std::to_string(++fresh_); }
  std::string pick(Bytes kind, std::uint64_t count);
  bool draws(Trouble trouble, double probability);

  Loop& loop_;
  const Address node_;
  const Habits habits_;
  const std::function<void(const std::string&)> on_fault_;
  Rng rng_;
  HistoryFollower follower_;
  History between_;  // what happens between rounds
  std::unique_ptr<History> history_;
  HistoryClient control_;
  std::vector<std::unique_ptr<Guest>> guests_;
  std::set<Trouble> troubles_;
  State state_ = State::clearing;
  Instant until_{};          // of this state
  std::string sign_;         // that the follower must see
  std::uint64_t depth_ = 1;  // of questions that a client asks at once
  std::uint64_t fresh_ = 0, rounds_ = 0, rounds_unjudged_ = 0, operations_ = 0;
};

}  // namespace banyan::sim
