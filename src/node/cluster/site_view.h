// SiteView: reports to an active site (node/active) which slots this cluster node has, and which
// nodes have the other slots.
//
// Threads   The main worker's, inside the gate.
#pragma once

#include "node/active/active_site.h"
#include "node/cluster/slot_migration/migration_target.h"

namespace banyan::node {

class SiteView {
 public:
  SiteView(Membership& member, const MigrationTarget& target) : member_(member), target_(target) {}

  // Called after each step of the core, before the result is used to route clients.
  void refresh();

 private:
  std::vector<SiteNode> nodes() const;

  Membership& member_;
  const MigrationTarget& target_;
  std::optional<
      std::tuple<bool, cluster::SlotSet, cluster::SlotSet, cluster::SlotSet, cluster::SlotSet>>
      told_;
};

}  // namespace banyan::node
