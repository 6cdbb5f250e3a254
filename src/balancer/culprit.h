// Culprit: finds the key, or the hash tag, that makes a slot heavy.
//
// How it works For memory it measures some keys of the slot. Otherwise it runs HOTKEYS on the slot
//              for two seconds.
// Threads      None. The time is a parameter.
// Failure      If the server refuses a question, the culprit stays unknown.
#pragma once

#include "balancer/load.h"
#include "base/time.h"
#include "operations/caller.h"

namespace banyan::balancer {

class Culprit {
 public:
  Culprit(std::string primary, int slot, Measure measure)
      : primary_(std::move(primary)), slot_(slot), measure_(measure) {}

  bool concerns(int slot, Measure measure) const { return slot == slot_ && measure == measure_; }
  // Returns the questions that are due. If there are any, on_replies() must follow.
  std::vector<operations::Order> questions(Instant now) const;
  void on_replies(std::span<const resp::Value> replies, Instant now);

  bool is_searching() const { return stage_ != Stage::ended; }
  // At most one of these is set.
  const std::optional<std::string>& key() const { return key_; }
  const std::optional<std::string>& tag() const { return tag_; }

 private:
  enum class Stage : std::uint8_t { fresh, begun, ended };
  using Weights = std::vector<std::pair<std::string, double>>;

  void conclude(const Weights& weights);

  std::string primary_;
  int slot_;
  Measure measure_;
  Stage stage_ = Stage::fresh;
  Instant begun_ = {};
  std::vector<std::string> listed_;  // the keys that are measured
  std::optional<std::string> key_, tag_;
};

}  // namespace banyan::balancer
