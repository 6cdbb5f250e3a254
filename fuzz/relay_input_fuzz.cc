// Property: any text is either no progress, or one that is read again as it is written; and as a
// reply to CLUSTER NODES, it has only valid slots and gives no node to two shards.
#include <cstdint>
#include <set>

#include "base/check.h"
#include "changes/progress.h"
#include "changes/sources/shard_table.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace banyan;
  const Bytes text(reinterpret_cast<const char*>(data), size);
  if (const auto progress = changes::parse_progress(text))
    CHECK(changes::parse_progress(to_text(*progress)) == progress);
  for (const topology::ClusterNode& node : topology::read_cluster_nodes(text)) {
    CHECK(!node.id.empty() && node.epoch >= 0);
    for (const auto& ranges : {node.slots, node.migrating})
      for (const auto& [first, last] : ranges) CHECK(0 <= first && first <= last && last < 16384);
  }
  changes::ShardTable table(true);
  for (const Bytes part : {text.substr(0, size / 2), text})
    (void)table.update(topology::read_cluster_nodes(part), Instant{});
  std::set<std::string> primaries;
  for (const auto& [name, shard] : table.shards()) CHECK(primaries.insert(shard.node).second);
  return 0;
}
