#include "node/replication/data_exchange.h"

#include "node/clients/durability.h"
#include "node/clients/metrics.h"
#include "node/clients/worker.h"
#include "node/log/log_history.h"
#include "node/storage/persistence.h"
#include "node/storage/snapshots.h"

namespace banyan::node {

void DataExchange::adopt(DataLoader& loader, std::int64_t old_bytes,
                         const std::optional<replication::Position>& position) {
  node_.durability().on_new_data();
  node_.persistence().on_new_data();
  dispatch::Dispatcher& dispatcher = node_.main_worker().dispatcher();
  DataLoader::Content content = loader.take();
  std::shared_ptr<DataLoader::Content> old;
  dispatcher.change_alone([&] {
    if (has_dropped_data_) set_loading(false);
    old = exchange(std::move(content));
    loader.adopt_rest(node_);
    forget_own_keys(node_);
    // In a chain, the copy may come from a writable replica.
    dispatcher.stats().has_local_write = loader.origin().has_local_writes;
    node_.shared().receipts.clear();
    node_.log_history().begin(position);
    node_.log_history().inherit(loader.origin().ancestry, loader.origin().last_write);
  });
  if (loader.origin().is_of_luajit) warn_of_changed_results(node_);
  node_.metrics().bytes_to_free += old_bytes;
  node_.env().main_loop().offload(
      [old, old_bytes, &metrics = node_.metrics()] {
        old->clear();
        metrics.bytes_to_free -= old_bytes;
      },
      [] {});
}

void DataExchange::drop_old_data(Task then) {
  node_.snapshots().set_torn(true);
  node_.snapshots().stop();  // its walk would keep the old data
  DataLoader::Content empty = DataLoader(node_.keyspace(), {}).take();
  std::shared_ptr<DataLoader::Content> old;
  node_.main_worker().dispatcher().change_alone([&] {
    old = exchange(std::move(empty));
    set_loading(true);
  });
  // The threads that load would not reuse the pages that another thread has freed.
  node_.env().main_loop().offload(
      [old, &env = node_.env()] {
        old->clear();
        env.return_free_memory();
      },
      std::move(then));
}

void DataExchange::end_loading() {
  if (has_dropped_data_) node_.main_worker().alone([&] { set_loading(false); });
}

// Returns the old data.
std::shared_ptr<DataLoader::Content> DataExchange::exchange(DataLoader::Content content) {
  node_.main_worker().dispatcher().key_changes().announce(content);
  return std::make_shared<DataLoader::Content>(node_.keyspace().exchange(std::move(content)));
}

void DataExchange::set_loading(bool is_loading) {
  has_dropped_data_ = node_.policy().loading = is_loading;
  node_.policy().refresh();
}

bool forget_own_keys(Node& node) {
  bool had_any = false;
  for (const auto& worker : node.workers()) {
    worker->dispatcher().context().own_expiring.clear();
    if (std::exchange(worker->dispatcher().stats().has_local_write, false)) had_any = true;
  }
  return had_any;
}

}  // namespace banyan::node
