// Derives the settings of the cluster's core from the settings and the state of the node.
//
// Threads   The main worker's.
#pragma once

#include "node/node.h"
#include "protocols/cluster/cluster.h"

namespace banyan::node {

bool may_take_over(Node& node);  // the slots of its primary
int priority_of(Node& node);
int bus_port_of(Node& node);
cluster::Settings core_settings_of(Node& node);

}  // namespace banyan::node
