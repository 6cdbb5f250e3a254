// Plan: an operation that is worked out, but not begun: what it will do, what clients will notice,
// the commands that do it, and how its progress is seen.
//
// Vocabulary   A plan has *steps*, one after the other; it can pause between them.
//              A *chore* adds a server, removes one, or backs up.
//              A plan with a *program* has no steps: banyan-restore or banyan-deploy does the work.
// Invariants   A plan is plain data. id() is the same as long as the plan is. A plan that a user
//              has seen is carried out only while it is still what would be planned.
// Threads      None; values.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "operations/caller.h"
#include "operations/slot_ranges.h"
#include "operations/survey.h"

namespace banyan::dashboard {

// How far the slots of a plan are on their way from one primary to another.
struct RouteProgress {
  std::string phase = {};  // as GETSLOTMIGRATIONS names the state of its latest migration
  int percent = 0;
  std::int64_t bytes_sent = 0;

  bool operator==(const RouteProgress&) const = default;
};

struct Progress {
  enum class State : std::uint8_t { running, paused, done, failed, cancelled };
  State state = State::running;
  std::string text = {};
  int percent = -1;                        // unknown
  std::int64_t seconds_left = -1;          // unknown
  bool is_advancing = false;               // so the time limit of the plan does not apply
  std::vector<RouteProgress> routes = {};  // in the order of Plan::routes()
  std::vector<std::string> output = {};    // the last lines that a program has printed

  bool operator==(const Progress&) const = default;
};

// Between two primaries, by their addresses.
struct Promotion {
  std::string from, to;
};
struct SlotMove {
  std::string from, to;
  SlotRanges slots;
};

struct Step {
  std::vector<Order> orders;         // in this order; none after one that fails
  std::vector<SlotMove> moves = {};  // of a plan that moves slots: what each order is to reach
};

// What a balance does to the load of one group.
struct LoadChange {
  std::string group;
  std::int64_t before, after;
};

// What a plan destroys. The user confirms it by typing the count.
struct Destruction {
  std::int64_t count;
  std::string what;  // "keys that are overwritten"
};

struct Plan {
  std::string title = {};
  std::vector<std::string> effects = {};  // sentences
  std::vector<Step> steps = {};
  std::optional<Promotion> promotion = {};
  std::string newcomer = {};  // the server that joins
  std::string leaver = {};    // the one that is removed
  bool is_backup = false;
  std::vector<Order> questions = {};   // asked again and again, for look()
  std::vector<Order> withdrawal = {};  // what cancels a step; empty: nothing does
  Duration patience = 0s;              // for a plan that is to be done by then; 0: without end
  std::string program = {};            // "restore", "apply" or "restart"
  // These, like the effects, are not stored, so no record in a store can make a program run.
  std::vector<std::string> arguments = {};  // of the program, beginning with its path
  std::optional<Destruction> loss = {};
  std::string measure = {};  // of `loads`
  std::vector<LoadChange> loads = {};

  bool is_chore() const { return is_backup || !newcomer.empty() || !leaver.empty(); }
  bool moves_slots() const { return !promotion && !is_chore() && program.empty(); }
  // The moves of all steps, joined into one for each pair of a source and a target.
  std::vector<SlotMove> routes() const;
  std::vector<Order> questions_at(std::size_t step) const;
  std::vector<std::string> commands() const;  // "10.0.0.1:6379> FAILOVER"
  std::string id() const;
  // Of the step that has begun; `done` if it has reached its end.
  Progress look(std::size_t step, const Survey& survey,
                const std::vector<resp::Value>& replies) const;
};

// Makes a replica the primary of its group, the way its deployment does that.
Result<Plan> plan_promotion(const Survey& survey, const std::string& address);
Progress look_at_promotion(const Survey& survey, const Promotion& promotion);

// Makes an empty server, of which these are the facts, a replica of a primary.
Result<Plan> plan_replica(const Survey& survey, const std::string& address, const Facts& facts,
                          const std::string& primary);
Result<> check_unused(const Survey& survey, const std::string& address, const Facts& facts);
// Lets an empty node join the cluster: as a replica, or without `primary` as a group of its own.
struct Applicant {
  std::string address;
  Facts facts;
  std::vector<ClusterNode> known;  // to it
};
Result<Plan> plan_member(const Survey& survey, const Applicant& applicant,
                         const std::string& primary);
// Ends a replica, or a node of a cluster that has nothing, and lets the others forget it.
Result<Plan> plan_removal(const Survey& survey, const std::string& address);
Result<Plan> plan_backup(const Survey& survey);
std::vector<Order> chore_questions(const Plan& plan, std::size_t step);
Progress look_at_chore(const Plan& plan, std::size_t step, const Survey& survey,
                       const std::vector<resp::Value>& replies);
// The orders that return a replica to its former state after it has failed to synchronise. There
// are none for other plans, or if the server has received data.
std::vector<Order> rollback_of(const Plan& plan, std::size_t step, const Survey& survey,
                               const std::vector<resp::Value>& replies);
// False also for an error that says that the order has what it wanted.
bool is_refusal(const Order& order, const resp::Value& reply);

// Moves slots with their keys to the group of a primary, from wherever they are.
Result<Plan> plan_slot_move(const Survey& survey, const SlotRanges& slots, const std::string& to);
// Moves as few as it takes for all groups to have the same number.
// The groups of the `leaving` primaries give up all their slots. With `is_one_step`, each source
// sends all that it has for a target in one migration.
Result<Plan> plan_balance(const Survey& survey, const std::set<std::string>& leaving = {},
                          bool is_one_step = false);
// The figures are indexed by slot.
struct SlotCosts {
  std::string measure;  // "keys", "memory", "cpu" or "network"
  std::vector<std::int64_t> costs, keys;
};
// Moves as little as it takes for all groups to carry about the same load (slot_balance.h).
Result<Plan> plan_balance_by(const Survey& survey, const SlotCosts& costs);
// Whether the primaries of a plan that moves slots still lead, and the slots are at their sources.
bool can_still_move(const Survey& survey, const Plan& plan);
Progress look_at_slots(const Plan& plan, std::size_t step, const Survey& survey,
                       const std::vector<resp::Value>& replies);

// Whether the order for a move has had any effect.
bool has_begun(const Survey& survey, const SlotMove& move, const resp::Value& migrations);

// The way back from a plan that was carried out, in whole or in part: the old primary leads again;
// the slots that it has moved, and that are still there, return.
Result<Plan> plan_undo(const Survey& survey, const Plan& ended);

}  // namespace banyan::dashboard
