// Replicas: the feeds of this node's replicas, their limits, and whether enough replicas are in
// sync for writes (min-replicas-to-write).
//
// Invariants   A feed that has ended lives until the next turn, because it may be the caller.
// Threads      The main worker's; INFO and ROLE read alone on the node.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "node/node.h"
#include "node/replication/feed.h"

namespace banyan::node {

class Replicas {
 public:
  explicit Replicas(Node& node) : node_(node) {}
  ~Replicas();

  Feed& add(FeedOwner& owner, Connection::Handover client);
  // Removes the feed, which lives until the next turn.
  void remove(Feed& feed);
  Feed* find(std::uint64_t id) const;  // null: it has gone
  const std::map<std::uint64_t, std::unique_ptr<Feed>>& all() const { return feeds_; }
  // `act` may end feeds.
  void for_each(const std::function<void(Feed&)>& act);

  void close_all(Bytes reason);
  // Closes the links of replicas that wait for a snapshot or receive one: they will ask again.
  void close_syncing(Bytes reason);

  // Ends the feed if our data have keys that the replica cannot hold.
  void check_filters(Feed& feed);
  void tell_of_filters(Feed& feed);

  void on_turn();  // pumps the log to them
  void tick();
  // A replica has connected or gone: min-replicas-to-write is checked again before the next write.
  void note_change() { has_changed_ = true; }
  // min-replicas-to-write.
  int count_good() const;
  std::size_t good() const { return good_; }          // as last counted; any thread
  std::size_t good_max() const { return good_max_; }  // since the start; any thread
  // How old the oldest write is that a replica has not acknowledged.
  std::int64_t lag_ms(const replication::ReplicaFeed& replica) const;
  void refresh_policy();
  // With repl-ack-mode quorum: no majority of the voters follows, so writes are refused.
  void set_lacks_majority(bool lacks) {
    lacks_majority_ = lacks;
    refresh_policy();
  }

 private:
  void enforce_output_limits();

  Node& node_;
  std::map<std::uint64_t, std::unique_ptr<Feed>> feeds_;
  std::vector<std::unique_ptr<Feed>> ended_;
  std::uint64_t last_id_ = 0;
  bool has_changed_ = false, lacks_majority_ = false;
  std::atomic<std::size_t> good_ = 0, good_max_ = 0;
  std::map<std::uint64_t, Instant> over_soft_limit_;  // since when
  // Replicas that cannot hold filters, by name, and when that was logged: they come each second.
  std::map<std::string, Instant> refused_;
};

}  // namespace banyan::node
