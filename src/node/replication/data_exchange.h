// DataExchange: puts the data of a primary's snapshot in the place of a replica's data.
//
// Invariants   The exchange is one step for the clients. If the old data are dropped earlier, to
//              make room, clients get LOADING until the load of the new data has ended.
// Threads      The main worker's, inside the gate. Old data are freed in the background.
#pragma once

#include <optional>

#include "node/storage/data_loader.h"
#include "protocols/replication/types.h"

namespace banyan::node {

class DataExchange {
 public:
  explicit DataExchange(Node& node) : node_(node) {}

  // The `old_bytes` of the replaced data do not count for maxmemory while they are being freed,
  // because this node may be promoted at once.
  void adopt(DataLoader& loader, std::int64_t old_bytes,
             const std::optional<replication::Position>& position);
  // Calls `then` when the memory of the old data is free.
  void drop_old_data(Task then);
  // No snapshot is being loaded any more, so clients are served again.
  void end_loading();

 private:
  std::shared_ptr<DataLoader::Content> exchange(DataLoader::Content content);
  void set_loading(bool is_loading);

  Node& node_;
  bool has_dropped_data_ = false;
};

// Forgets the keys that clients wrote on this replica: the data were replaced, or this node is now
// a primary. Returns whether there were any. Call it alone on the node.
bool forget_own_keys(Node& node);

}  // namespace banyan::node
