// Plan: an operation that has been prepared but not started. It says what the operation will do,
// what clients will notice, which commands are sent, and how progress is measured.
//
// Vocabulary   A plan consists of *steps* that run in sequence, and it can pause between them. An
//              *order* is a command together with the address to which it is sent. A *chore* is a
//              plan that adds a server, removes one, or makes a backup. A plan with a *program* has
//              no steps, because banyan-restore or banyan-deploy does the work. A plan that *mends*
//              a finding sends the orders of its remedy, and is done when the finding has gone.
// Invariants   A plan is plain data, and equal plans have the same id(). A plan that a user has
//              confirmed is executed only if planning again would give the same plan.
// Threads      None; values.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "operations/finding.h"
#include "operations/slot_ranges.h"
#include "operations/survey.h"

namespace banyan::operations {

// The progress of the slots that a plan moves from one primary to another.
struct RouteProgress {
  std::string phase = {};  // the state of the latest migration in GETSLOTMIGRATIONS
  int percent = 0;
  std::int64_t bytes_sent = 0;

  bool operator==(const RouteProgress&) const = default;
};

struct Progress {
  enum class State : std::uint8_t { running, paused, done, failed, cancelled };
  State state = State::running;
  std::string text = {};
  int percent = -1;                        // -1: unknown
  std::int64_t seconds_left = -1;          // -1: unknown
  bool is_advancing = false;               // if set, the plan's timeout does not apply
  std::vector<RouteProgress> routes = {};  // in the order of Plan::routes()
  std::vector<std::string> output = {};    // the last lines that a program has printed

  bool operator==(const Progress&) const = default;
};

// The addresses of the old and the new primary.
struct Promotion {
  std::string from, to;
};
struct SlotMove {
  std::string from, to;
  SlotRanges slots;
};

struct Step {
  std::vector<Order> orders;         // sent in sequence, until one fails
  std::vector<SlotMove> moves = {};  // in a slot move, the goal of each order
};

// What a balance does to the load of one group.
struct LoadChange {
  std::string group;
  std::int64_t before, after;
};

struct Plan {
  std::string title = {};
  std::vector<std::string> effects = {};  // sentences
  std::vector<Step> steps = {};
  std::optional<Promotion> promotion = {};
  std::string newcomer = {};  // the server that joins
  std::string leaver = {};    // the server that is removed
  bool is_backup = false;
  std::vector<Order> questions = {};   // sent repeatedly; look() gets the replies
  std::vector<Order> withdrawal = {};  // the commands that cancel a step, if any
  Duration timeout = 0s;               // the time in which the plan must finish; 0: no limit
  std::string program = {};            // "restore", "apply" or "restart"
  std::string mended_code = {}, mended_subject = {};
  // The following members are not stored, nor are the effects, so a record in a store can never
  // cause a program to run.
  std::vector<std::string> arguments = {};  // of the program, beginning with its path
  std::optional<Destruction> loss = {};
  std::string measure = {};  // the quantity that `loads` measures
  std::vector<LoadChange> loads = {};

  bool is_chore() const { return is_backup || !newcomer.empty() || !leaver.empty(); }
  bool mends() const { return !mended_code.empty(); }
  bool moves_slots() const { return !promotion && !is_chore() && !mends() && program.empty(); }
  // The moves of all steps, joined into one for each pair of a source and a target.
  std::vector<SlotMove> routes() const;
  std::vector<Order> questions_at(std::size_t step) const;
  std::vector<std::string> commands() const;  // "10.0.0.1:6379> FAILOVER"
  std::string id() const;
  // Returns the progress of the current step. The state is `done` when the step has finished.
  Progress look(std::size_t step, const Survey& survey,
                const std::vector<resp::Value>& replies) const;
};

// Makes a replica the primary of its group, by the method that suits the kind of deployment.
Result<Plan> plan_promotion(const Survey& survey, const std::string& address);
Progress look_at_promotion(const Survey& survey, const Promotion& promotion);

Result<Plan> plan_remedy(const Survey& survey, Bytes code, Bytes subject);
Progress look_at_remedy(const Plan& plan, const Survey& survey);

// Makes an empty server a replica of `primary`. `facts` is the INFO of the empty server.
Result<Plan> plan_replica(const Survey& survey, const std::string& address, const Facts& facts,
                          const std::string& primary);
Result<> check_unused(const Survey& survey, const std::string& address, const Facts& facts);
// An empty node that joins the cluster. plan_member() makes it a replica of `primary`, or a group
// of its own if `primary` is empty.
struct Applicant {
  std::string address;
  Facts facts;
  std::vector<ClusterNode> known;  // the nodes that it knows
};
Result<Plan> plan_member(const Survey& survey, const Applicant& applicant,
                         const std::string& primary);
// Shuts down a replica, or a cluster node without slots and replicas, and makes the other nodes
// forget it.
Result<Plan> plan_removal(const Survey& survey, const std::string& address);
Result<Plan> plan_backup(const Survey& survey);
std::vector<Order> chore_questions(const Plan& plan, std::size_t step);
Progress look_at_chore(const Plan& plan, std::size_t step, const Survey& survey,
                       const std::vector<resp::Value>& replies);
// The orders that return a replica to its former state after it has failed to synchronise. There
// are none for other plans, or if the server has received data.
std::vector<Order> rollback_of(const Plan& plan, std::size_t step, const Survey& survey,
                               const std::vector<resp::Value>& replies);
// Returns whether the reply is an error, other than one that shows that the order's goal has
// already been reached.
bool is_refusal(const Order& order, const resp::Value& reply);

// Moves slots and their keys from their current owners to the group of the primary `to`.
Result<Plan> plan_slot_move(const Survey& survey, const SlotRanges& slots, const std::string& to);
// Moves the fewest slots needed to give all groups the same number.
Result<Plan> plan_balance(const Survey& survey);
// The figures are indexed by slot.
struct SlotCosts {
  std::string measure;  // "keys", "memory", "cpu" or "network"
  std::vector<std::int64_t> costs, keys;
};
// Moves as little as is needed to give all groups about the same load (slot_balance.h).
Result<Plan> plan_balance_by(const Survey& survey, const SlotCosts& costs);
// Returns whether the servers in a slot move are still primaries, and the sources still own the
// slots.
bool can_still_move(const Survey& survey, const Plan& plan);
Progress look_at_slots(const Plan& plan, std::size_t step, const Survey& survey,
                       const std::vector<resp::Value>& replies);

// Whether the order for a move has had any effect.
bool has_begun(const Survey& survey, const SlotMove& move, const resp::Value& migrations);

// Plans the reversal of a plan that was executed completely or in part. After a promotion, the old
// primary is promoted again. After a slot move, the slots that are still at their target move back.
Result<Plan> plan_undo(const Survey& survey, const Plan& ended);

}  // namespace banyan::operations
