// The command families that need the node, one function each.
#pragma once

#include <span>

#include "commands/spec.h"

namespace banyan::node {

std::span<const commands::Family> node_families();
// All commands of a Sentinel, which has no data.
std::span<const commands::Family> sentinel_families();

commands::Family acl_commands();
commands::Family active_commands();
commands::Family client_commands();
commands::Family cluster_commands();
commands::Family config_commands();
commands::Family connection_commands();
commands::Family custody_commands();
commands::Family debug_commands();
commands::Family flush_commands();
commands::Family function_commands();
commands::Family hotkeys_commands();
commands::Family info_commands();
commands::Family latency_commands();
commands::Family memory_commands();
commands::Family migration_commands();
commands::Family persistence_commands();
commands::Family quorum_commands();
commands::Family replication_commands();
commands::Family search_commands();
commands::Family label_query_commands();
commands::Family sentinel_commands();
commands::Family script_commands();
commands::Family server_commands();
commands::Family shutdown_commands();
commands::Family slowlog_commands();

}  // namespace banyan::node
