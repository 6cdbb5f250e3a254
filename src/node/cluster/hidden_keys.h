// HiddenKeys: tells the keyspace which slots clients must not see, because their keys are old
// copies of keys that live on another node. A scan would return deleted keys, and `redis-cli
// --cluster fix` would take this node for an owner.
//
// How it works  A primary hides its leftovers (leftover_keys.h). A replica cannot tell these from
//               other keys after a full synchronisation, so it hides all slots of other shards.
// Invariants    A slot is visible before a client can write to it.
// Threads       The main worker's; refresh_alone() on any worker that runs alone.
#pragma once

#include "node/cluster/leftover_keys.h"
#include "node/cluster/retirement.h"

namespace banyan::node {

class HiddenKeys {
 public:
  HiddenKeys(Membership& member, const SlotKeys& keys, const LeftoverKeys& leftovers,
             const Retirement& retirement)
      : member_(member), keys_(keys), leftovers_(leftovers), retirement_(retirement) {}

  // After each event of the core, before the routes change.
  void refresh();
  // After a change of something else: the leftovers, the migrations, the core itself.
  void forget() { basis_.reset(); }
  void refresh_all() {
    forget();
    refresh();
  }
  void refresh_alone();

  // Whether this is a primary that has keys, all of which are hidden.
  bool are_all_that_is_left() const;
  void when_that_ends(Task task) { waiting_.push_back(std::move(task)); }  // it runs alone
  void tick();

 private:
  std::vector<store::TableRange> choose() const;

  Membership& member_;
  const SlotKeys& keys_;
  const LeftoverKeys& leftovers_;
  const Retirement& retirement_;
  std::optional<quorum::Promises::Number> basis_;  // the last change of the core's state
  std::vector<store::TableRange> hidden_;
  std::vector<Task> waiting_;
};

}  // namespace banyan::node
