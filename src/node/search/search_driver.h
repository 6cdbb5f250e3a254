// SearchDriver: keeps the search indexes of a node up to date, builds new ones in the background,
// and applies changes of their definitions. The graphs of vectors are linked on a thread of their
// own, which is started with the first graph.
//
// Threads   As stated for each member.
#pragma once

#include "node/clients/worker.h"
#include "node/node.h"
#include "node/search/shard_links.h"
#include "search/index/indexes.h"
#include "search/requests/cursors.h"
#include "search/schema/changes.h"

namespace banyan::node {

class SearchDriver {
 public:
  explicit SearchDriver(Node& node);

  // Any worker, inside the gate. The result is null if the database has never had an index.
  search::Indexes* indexes_of(unsigned database) const {
    return search::Indexes::of(node_.keyspace().database(database));
  }
  const search::Catalog& catalog_of(unsigned database) const;
  // Returns the encoded catalogs that are not empty, by database.
  std::map<unsigned, std::string> catalogs() const;
  // Returns the definitions of all indexes on JSON. The caller is inside the gate.
  std::vector<std::shared_ptr<const search::Definition>> json_definitions() const;
  // The memory that one query may use.
  std::size_t query_bytes_max() const;
  // The memory that the graphs are about to free. Any thread.
  std::uint64_t passing_bytes() const { return passing_->bytes(); }

  // These two functions must be called alone on the node. The second is for data that have just
  // been loaded, whose indexes refuse queries until they are complete.
  void merge(unsigned database, const search::Catalog& change, const search::Indexes::Merging& how);
  void adopt(const search::Catalogs& catalogs,
             const std::map<std::uint64_t, search::SavedGraphs>& graphs = {});

  // Each worker calls this at the end of its turns. Returns true if there is more to do at once.
  bool on_turn(Worker& worker) {
    return (has_work_.load() ||
            (worker.number() == 0 && (is_scanning_.load() || wants_linking_.load()))) &&
           do_work(worker);
  }

  search::Cursors& cursors() { return cursors_; }  // any thread
  ShardLinks& links() { return links_; }           // the main worker

 private:
  bool do_work(Worker& worker);
  void settle(search::Indexes& indexes, UnixMs now);
  bool scan(search::Indexes& indexes, UnixMs now, std::int64_t& work);
  void begin_linking();

  Node& node_;
  std::atomic<bool> has_work_ = false, is_scanning_ = false;
  std::atomic<bool> wants_linking_ = false;
  const std::shared_ptr<store::TransferMemory> passing_ = std::make_shared<store::TransferMemory>();
  // These two belong to the main worker.
  Loop* linking_loop_ = nullptr;
  bool is_linking_ = false;
  search::Cursors cursors_;
  ShardLinks links_;
};

// Returns an error if an index of the catalog has a path that is not valid.
Result<> check_paths(const search::Catalog& catalog);

}  // namespace banyan::node
