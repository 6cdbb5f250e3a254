// Policy: decides when slots move, and when a cluster gets more or fewer shards.
//
// How it works The loads of the shards are cheap to learn, and are watched all the time. The
//              counters of the slots are read only for a shard that stays skewed: when half of
//              Settings::patience has passed, and again at its end. Their difference gives a plan
//              (relief.h), whose moves run one after the other.
// Invariants   At most one decision is running. No move begins during an incident or another
//              operation, unless its target has room at that moment, or if anybody else has changed
//              the shards since the plan was made. A dry run asks for no change.
//              Losing the object loses no more than time, because the servers finish or undo a move
//              by themselves.
// Threads      None. The time is a parameter.
#pragma once

#include <map>

#include "balancer/relief.h"
#include "balancer/report.h"
#include "balancer/sizer.h"
#include "operations/plan.h"

namespace banyan::balancer {

struct Sample {
  std::vector<Shard> shards = {};  // those that have slots, by name
  std::string obstacle = {};  // a sentence about an incident, during which `shards` may be wrong
  bool is_occupied = false;   // an operation is under way, which may be our own
  Instant now = {};
  UnixMs unix_ms = 0;
};

class Policy {
 public:
  struct Actions {
    bool reads_slots = false;  // on_slots() must follow before the next look()
    std::optional<operations::SlotMove> move = {};
    std::optional<int> shards = {};
  };
  // Skew that has lasted, and that no move can mend.
  struct Stuck {
    std::string shard;
    Measure measure;
    std::string why;  // a sentence; empty if there is a heavy slot
    std::optional<HeavySlot> heavy = {};
  };

  // `earlier` are the decisions of a predecessor.
  Policy(const Settings& settings, std::vector<Decision> earlier);

  // Call this about once a second.
  Actions look(const Sample& sample);
  // Takes the figures by slot. Those of processor time and traffic are sums since any moment.
  void on_slots(Result<std::vector<Load>> counters, Instant now);
  void on_move_failed(Bytes why);
  // Tells that the platform cannot go on until a person has acted.
  void on_blocked(Bytes why);

  const std::optional<Stuck>& stuck() const { return stuck_; }
  const std::optional<Sizer::Need>& need() const { return need_; }
  Report report() const;  // without findings

 private:
  struct Reading {
    std::vector<Load> slots;
    Instant time;
  };
  struct Plan {
    Measure measure;
    std::vector<Move> moves;
    std::size_t next = 0;
    bool is_moving = false;
    Instant progressed = {};
  };
  // The running decision has been carried out, or for a resize, requested.
  struct Trial {
    Measure measure;
    std::optional<int> shards = {};
    std::optional<Instant> settled_since = {};
  };

  void rest(std::string activity);
  void note_skews(const Sample& sample);
  std::vector<bool> skewed_for(Measure measure, Duration time, Instant now) const;
  std::optional<Measure> measure_skewed_for(Duration time, Instant now) const;
  std::optional<int> wanted_shards(const Sample& sample) const;
  Actions resize(const Sample& sample, int wanted);
  void plan_moves(const Sample& sample);
  bool relieve(const Sample& sample, const ReliefRequest& request);
  std::string why_stuck(const Relief& relief) const;
  Actions continue_plan(const Sample& sample);
  bool await_move(const Sample& sample);
  void measure_effect(const Sample& sample);
  void add_decision(const Sample& sample, std::string action, std::string reason);
  void stop(Bytes why);

  const Settings settings_;
  Sizer sizer_;
  std::vector<Decision> decisions_;
  std::string activity_;
  std::vector<Holding> layout_;                                  // as it is expected to be
  std::vector<ByMeasure<std::optional<Instant>>> skewed_since_;  // for each of those shards
  std::vector<Reading> readings_;
  std::string reading_error_;
  std::map<int, Instant> moved_at_;  // by slot
  std::optional<Plan> plan_;
  std::optional<Trial> trial_;
  std::optional<Stuck> stuck_;
  std::optional<Sizer::Need> need_;
};

}  // namespace banyan::balancer
