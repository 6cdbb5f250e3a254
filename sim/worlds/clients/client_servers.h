// Simulated servers that store no data: primaries, replicas, cluster nodes and Sentinels.
// They count how often each command has run.
//
// Vocabulary   The *truth* is which server leads a group, and which group has a slot. A server
//              knows its own role at once, and learns of other changes a little later.
//              A data command has a key "{tag}:number"; its reply is the number, or "absent"
//              where a replica does not have that write yet.
// Threads      None. Must not outlive the Truth.
#pragma once

#include <deque>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "resp/request_parser.h"
#include "sim/kernel/world.h"

namespace banyan::sim {

class Truth {
 public:
  struct Group {
    std::vector<NodeId> members;
    NodeId primary{};
    std::uint64_t epoch = 1;
  };
  struct State {
    std::vector<Group> groups;
    std::vector<std::size_t> owners;             // by slot; empty unless it is a cluster
    std::map<std::size_t, std::size_t> targets;  // slots that move key by key, and where to
  };

  explicit Truth(World& world) : world_(world) {}

  const State& now() const { return states_.back().state; }
  const State& as_of(Instant when) const;
  void change(State state);
  Instant changed_at() const { return states_.back().since; }

  std::map<std::uint64_t, unsigned> runs;  // how often each write has run, by number
  std::vector<std::uint64_t> order;        // the numbers of the writes, in execution order
  std::vector<Instant> ran_at;             // when each of those writes ran
  // Returns how many writes had run at that time.
  std::size_t position_at(Instant when) const;
  // Returns when this node was last a primary, or a time long ago if it never was.
  Instant led_until(NodeId node) const;
  World& world() const { return world_; }

 private:
  struct Since {
    Instant since;
    State state;
  };
  World& world_;
  std::deque<Since> states_;
};

class ClientServer final : public Node {
 public:
  static constexpr std::uint16_t kPort = 6379;

  struct Habits {
    NodeId id;  // its id in the Truth
    bool is_sentinel = false;
    Duration lag{};      // until it learns of a change or, as a replica, of a write
    double refusal = 0;  // the probability of a temporary error such as TRYAGAIN or LOADING
  };
  ClientServer(Env& env, Truth& truth, const Habits& habits);
  ~ClientServer() override;

 private:
  struct Session;
  using Words = std::vector<Bytes>;

  std::string answer(Session& session, const Words& words);
  std::string answer_data(Session& session, const Words& words);
  std::string run(std::uint64_t number, bool is_write);
  std::string answer_sentinel(const Words& words) const;
  std::optional<std::string> redirect(const Session& session, const Words& words,
                                      std::uint64_t number) const;
  std::string slots() const;
  std::string role() const;
  const Truth::State& heard() const;
  std::size_t position() const;   // how many writes it has
  std::size_t own_group() const;  // npos if it is in no group
  void drop(Session& session);

  Env& env_;
  Truth& truth_;
  const Habits habits_;
  const Instant ready_at_;
  std::unique_ptr<Listener> listener_;
  std::list<Session> sessions_;
};

}  // namespace banyan::sim
