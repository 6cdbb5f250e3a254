// Order: looks for the one serial order that explains a history.
//
// Method      The log is the order of the writes. Everything else gets the earliest place between
//             them at which its answer is right and all that was over before it was asked has its
//             place. Real time only ever says "not before", so nothing is gained by a later place:
//             what this does not find does not exist.
// Invariants  An operation belongs to an entry of the log when it would do the same, and answers
//             what was told; of several, the one that must come first.
// Threads     None.
#pragma once

#include <map>

#include "sim/history/history_claims.h"
#include "sim/history/history_model.h"

namespace banyan::sim {

class Order {
 public:
  Order(const History& history, Claims claims);

  // In words, why there is none; nullopt when there is an order.
  std::optional<std::string> find_fault();
  // Optional operations that have a place.
  const std::set<std::size_t>& present() const { return present_; }
  const Model& model() const { return model_; }  // after the last entry

 private:
  // A claim that may have its place as soon as its answer is right.
  struct Waiting {
    const Claim* claim;
    std::size_t entries;                  // of the log, that have their place before it
    std::optional<resp::Value> expected;  // at its first try
  };

  bool is_placed(std::size_t step) const { return step == kNoStep || placed_[step]; }
  Moment horizon() const;
  void admit();
  void skip_heard();
  void settle();
  bool fits(Waiting& waiting);
  void place(const Claim& claim);
  std::optional<std::string> take(const Logged& entry);
  std::optional<std::string> deliver(const Model::Message& message, const Logged& entry);
  bool explains(const Waiting& waiting, const Logged& entry, const Model::Effects& effects) const;
  std::pair<int, Moment> rank(const Claim& claim) const;
  const Claim* take_owner(const Logged& entry, const Model::Effects& effects);

  // What a fault says.
  std::string name(std::size_t step) const;
  std::string blame() const;
  std::string blame(const Waiting& waiting) const;
  std::string blame(const Logged& entry, const Model::Effects& effects) const;

  const History& history_;
  Claims claims_;
  Model model_;
  std::vector<bool> placed_;  // by step
  std::vector<Waiting> waiting_;
  std::size_t next_claim_ = 0, next_entry_ = 0, next_heard_ = 0;
  std::multimap<std::string, std::size_t> hearings_;  // steps by text
  Moment last_asked_ = 0;                             // of all that has its place
  std::vector<std::size_t> owners_;  // by entry of the log: the operation, or kNoStep
  std::set<std::size_t> present_;
  std::map<unsigned, std::size_t> last_present_;  // by client: it did all in the order asked
};

}  // namespace banyan::sim
