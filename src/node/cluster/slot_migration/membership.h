// Membership: this node as a member of a cluster, for the parts of its driver: the core, and what
// several parts need of each other.
//
// Threads   The main worker's.
// Failure   Errors of the core, as texts for administrators.
#pragma once

#include <functional>
#include <optional>
#include <type_traits>

#include "node/node.h"
#include "protocols/active/journal/progress.h"
#include "protocols/cluster/cluster.h"

namespace banyan::node {

inline active::Slots site_slots(const cluster::SlotSet& slots) {
  active::Slots spans;
  for (const cluster::SlotSet::Range& range : slots.ranges())
    spans.append({range.first, range.last});
  return spans;
}

class Membership {
 public:
  virtual Node& node() = 0;
  virtual const cluster::Cluster& core() const = 0;
  const cluster::State& state() const { return core().state(); }
  virtual cluster::Time now() const = 0;
  // A primary that already writes its own log.
  virtual bool is_primary() const = 0;

  // Runs act(core, now, actions), then the actions.
  template <class Act>
  auto run(Act&& act) {
    using Outcome = std::invoke_result_t<Act, cluster::Cluster&, cluster::Time, cluster::Actions&>;
    if constexpr (std::is_void_v<Outcome>) {
      run_core(std::ref(act));
    } else {
      std::optional<Outcome> outcome;
      run_core([&](cluster::Cluster& core, cluster::Time now, cluster::Actions& out) {
        outcome = act(core, now, out);
      });
      return *std::move(outcome);
    }
  }
  void tell(const cluster::Event& event) {
    run([&](cluster::Cluster& core, cluster::Time now, cluster::Actions& out) {
      core.on(event, now, out);
    });
  }

  // Other slots migrate to this node, or away from it.
  virtual void on_migrations() = 0;
  // Whether clients may still read here the slots that are granted to another node; if not, these
  // count as unassigned.
  virtual void show_granted(bool on) = 0;

  virtual bool has_keys(cluster::Slot slot) const = 0;
  // Deletes their keys in small steps, as long as the slots are not ours.
  virtual void delete_keys(const cluster::SlotSet& slots) = 0;
  virtual bool is_leftover(cluster::Slot slot) const = 0;  // its keys are being deleted

 protected:
  using CoreCall = std::function<void(cluster::Cluster&, cluster::Time, cluster::Actions&)>;
  ~Membership() = default;

 private:
  virtual void run_core(const CoreCall& act) = 0;
};

}  // namespace banyan::node
