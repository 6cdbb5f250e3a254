// SearchDriver: keeps the search indexes of a node up to date, builds new ones in the background,
// and applies changes of their definitions. The graphs of vectors are linked on a thread of their
// own, which is started with the first graph.
//
// Threads   As stated for each member.
#pragma once

#include "node/clients/worker.h"
#include "node/node.h"
#include "search/coordinator/turns.h"
#include "search/index/indexes.h"
#include "search/requests/cursors.h"
#include "search/schema/changes.h"

namespace banyan::node {

class SearchDriver {
 public:
  // Returns the bytes of data and indexes, and up to how many a build may go. Any worker calls it.
  using FindUsage = std::function<std::pair<std::int64_t, std::int64_t>()>;
  SearchDriver(Node& node, FindUsage find_usage);

  // Any worker, inside the gate. The result is null if the database has never had an index.
  search::Indexes* indexes_of(unsigned database) const {
    return search::Indexes::of(node_.keyspace().database(database));
  }
  const search::Catalog& catalog_of(unsigned database) const;
  // Returns the encoded catalogs that are not empty, by database.
  std::map<unsigned, std::string> catalogs() const;
  // Returns the definitions of all indexes on JSON. The caller is inside the gate.
  std::vector<std::shared_ptr<const search::Definition>> json_definitions() const;
  search::Account account() const;
  search::Indexes::Census census() const;
  // Returns an error while queries wait for an index that clients could use before, or elsewhere.
  Result<> readiness() const;
  // The memory of queries and cursors. Any thread.
  std::uint64_t query_bytes() const { return account_.bytes->load(); }
  // The memory that the graphs are about to free. Any thread.
  std::uint64_t passing_bytes() const { return passing_->bytes(); }

  // These two functions must be called alone on the node. The second is for data that have just
  // been loaded, whose indexes refuse queries until they are complete.
  void merge(unsigned database, const search::Catalog& change, const search::Indexes::Merging& how);
  void adopt(const search::Catalogs& catalogs,
             const std::map<std::uint64_t, search::SavedGraphs>& graphs = {});

  // The figures of all indexes. Alone on the node. With many indexes they may be a second old.
  struct Survey {
    struct Listed {
      unsigned database;
      std::string name;
      search::Figures figures;
    };
    std::size_t indexes = 0;
    search::Figures sums = {};
    double largest_bytes = 0;
    // First those that are not complete, then the largest, then those that leave keys out.
    std::vector<Listed> notable = {};
  };
  const Survey& survey();

  // For tests. A query still builds the index that it needs. Alone on the node.
  void allow_scans(bool is_allowed) { may_scan_ = is_allowed, begin_scanning(); }
  // The time that the workers have spent on scans. Any thread.
  Duration build_time() const { return Duration(build_ticks_.load()); }

  // The main worker calls these two functions ten times a second. `room_for_queries` is the memory
  // that the budget has left for queries.
  void tick(std::size_t room_for_queries);
  // Returns the TEMPORARY indexes that have not been used in time, each with its database. The
  // caller must drop them.
  using IdleIndexes = std::vector<std::pair<unsigned, std::string>>;
  IdleIndexes find_idle_indexes();
  // Each worker calls this at the end of its turns. Returns true if there is more to do at once.
  bool on_turn(Worker& worker) {
    return (has_work_.load() || is_scanning_.load() ||
            (worker.number() == 0 && wants_linking_.load())) &&
           do_work(worker);
  }

  // A TEMPORARY index is dropped only where one server sees all of its use.
  bool may_drop_idle_indexes() const;
  // A coordinator has treated this server as a shard, which nothing else reveals in a ring. Any
  // thread.
  void note_coordinator() { has_coordinator_.store(true, std::memory_order_relaxed); }

  // Returns true if an indexed key has changed since any worker last ended a turn.
  bool has_seen_writes() const { return has_work_.load(); }

  search::Cursors& cursors() { return cursors_; }  // any thread
  // These two belong to the main worker.
  search::Turns& turns() { return turns_; }

  // Of the queries that have run on this node's keys.
  struct {
    std::atomic<std::uint64_t> running = 0, ended = 0, failed = 0, microseconds = 0;
  } queries;

 private:
  bool do_work(Worker& worker);
  void settle(search::Indexes& indexes, UnixMs now);
  void begin_scanning();
  void wake_workers();
  bool scan(search::Indexes& indexes, unsigned worker, UnixMs now, std::int64_t& work);
  void begin_linking();
  search::Room find_room() const;
  void free_later(search::Indexes::Gone gone);
  void tend_failures();

  Node& node_;
  const FindUsage find_usage_;
  std::atomic<bool> has_work_ = false, is_scanning_ = false;
  std::atomic<bool> wants_linking_ = false, has_coordinator_ = false;
  const std::shared_ptr<store::TransferMemory> passing_ = std::make_shared<store::TransferMemory>();
  const search::Account account_;
  std::atomic<std::size_t> room_for_queries_ = SIZE_MAX;  // within the budget
  bool may_scan_ = true;
  Survey survey_;
  std::atomic<Duration::rep> build_ticks_ = 0;
  Instant next_survey_{};
  std::map<std::pair<unsigned, std::string>, Instant> last_uses_;  // of temporary indexes
  // These two belong to the main worker.
  Loop* linking_loop_ = nullptr;
  bool is_linking_ = false;
  search::Cursors cursors_;
  search::Turns turns_;
};

// Returns an error if an index of the catalog has a path that is not valid.
Result<> check_paths(const search::Catalog& catalog);

}  // namespace banyan::node
