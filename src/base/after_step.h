// AfterStep: checks the invariants of a core when it has handled one event. Only builds with
// assertions do so, which include the simulations.
//
// An `Invariants` object is made before the step, and notes what it needs of the earlier state. Its
// function check() runs when the step has ended.
//
// Threads   None.
#pragma once

#include <span>
#include <variant>
#include <vector>

namespace banyan {

template <class Invariants>
class AfterStep {
 public:
#ifdef NDEBUG
  template <class... Arguments>
  explicit AfterStep(const Arguments&...) {}
  ~AfterStep() {}  // NOLINT(modernize-use-equals-default): so the variable counts as used
#else
  template <class... Arguments>
  explicit AfterStep(const Arguments&... arguments) : invariants_(arguments...) {}
  ~AfterStep() { invariants_.check(); }
#endif
  AfterStep(const AfterStep&) = delete;

#ifndef NDEBUG
 private:
  const Invariants invariants_;
#endif
};

// The actions that are appended to a list after this object was made.
template <class Action>
class NewActions {
 public:
  explicit NewActions(const std::vector<Action>& all) : all_(all), earlier_(all.size()) {}

  std::span<const Action> list() const { return std::span(all_).subspan(earlier_); }
  // Returns the last one of this kind, or null.
  template <class Kind>
  const Kind* find() const {
    const Kind* found = nullptr;
    for (const Action& action : list())
      if (const Kind* const each = std::get_if<Kind>(&action)) found = each;
    return found;
  }
  template <class Kind>
  bool has() const {
    return find<Kind>() != nullptr;
  }

 private:
  const std::vector<Action>& all_;
  const std::size_t earlier_;
};

// Whether the step handles an event of one of these kinds. A tick has no event.
template <class... Kinds, class Event>
bool is_one_of(const Event* event) {
  return event != nullptr && (std::holds_alternative<Kinds>(*event) || ...);
}

}  // namespace banyan
