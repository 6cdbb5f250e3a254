// SlotRoutes: tells the workers which slots this node serves and where the others are
// (dispatch::Routes), as the state of the core says.
//
// Threads   The main worker's.
#pragma once

#include <optional>

#include "node/cluster/retirement.h"
#include "node/cluster/slot_migration/slot_migrations.h"

namespace banyan::node {

class SlotRoutes {
 public:
  SlotRoutes(Membership& member, const SlotMigrations& migrations, const Retirement& retirement)
      : member_(member), migrations_(migrations), retirement_(retirement) {}

  // After each event of the core, before any client is served again.
  void refresh();
  // After a change of something else: the settings, the migrations, the core itself.
  void forget() { basis_.reset(); }
  void refresh_all() {
    forget();
    refresh();
  }
  // See Membership.
  void show_granted(bool on) {
    shows_granted_ = on;
    refresh_all();
  }

 private:
  dispatch::SlotMap draw() const;
  void extend_lease();

  // The part of the core's state that the routes follow from.
  struct Basis {
    quorum::Promises::Number change = 0;
    bool is_ok = false, serves = false, rises = false, has_adopted = false, awaits = false;
    bool is_stale = false;
    bool operator==(const Basis&) const = default;
  };

  Membership& member_;
  const SlotMigrations& migrations_;
  const Retirement& retirement_;
  std::optional<Basis> basis_;
  bool shows_granted_ = false;
};

}  // namespace banyan::node
