#include "node/families.h"

#include <array>

namespace banyan::node {

std::span<const commands::Family> node_families() {
  static const std::array families = {
      acl_commands(),       active_commands(),      cluster_commands(),  client_commands(),
      config_commands(),    connection_commands(),  debug_commands(),    flush_commands(),
      function_commands(),  info_commands(),        latency_commands(),  memory_commands(),
      migration_commands(), persistence_commands(), quorum_commands(),   replication_commands(),
      script_commands(),    server_commands(),      shutdown_commands(), slowlog_commands(),
      hotkeys_commands(),   search_commands(),      custody_commands(),  label_query_commands(),
  };
  return families;
}

}  // namespace banyan::node
