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
#include "node/replication/lagging_replicas.h"

namespace banyan::node {

class Replicas {
 public:
  explicit Replicas(Node& node) : node_(node), lagging_(node, feeds_) {}
  ~Replicas();

  Feed& add(FeedOwner& owner, Connection::Handover client);
  // Removes the feed, which lives until the next turn.
  void remove(Feed& feed);
  Feed* find(std::uint64_t id) const;  // null if the feed has ended
  const Feeds& all() const { return feeds_; }
  void for_each(const std::function<void(Feed&)>& act) { for_each_feed(feeds_, act); }

  void close_all(Bytes reason);
  // Closes the links of replicas that wait for a snapshot or receive one. They will ask again.
  void close_syncing(Bytes reason);

  // The extensions that our data use now, or have used since the last tick.
  std::vector<replication::Extension> extensions() const;
  bool can_all_hold(replication::Extension extension) const;
  void set_imports_exact_vectors(bool imports);
  // Ends the feed if the replica cannot hold one of them.
  void check_extensions(Feed& feed, std::span<const replication::Extension> used);
  // Replicas that were refused for that reason are listed by name, until they are in step again or
  // have not connected for a while.
  struct Refused {
    std::string address;         // in the format of INFO
    Instant logged_at, seen_at;  // a refused replica reconnects each second
  };
  const std::map<std::string, Refused>& refused() const { return refused_; }
  // Returns the part of `window` from which this replica may resume. It begins after the last
  // commands that may have used an extension that the replica cannot hold, because the replica
  // would skip those commands and their transactions.
  replication::LogWindow window_for(const Feed& feed, replication::LogWindow window);

  const LogOnDisk& log_on_disk() const { return lagging_.disk(); }
  void on_turn();  // sends new parts of the log to the replicas
  void tick();
  // A replica has connected or gone: min-replicas-to-write is checked again before the next write.
  void note_change() { has_changed_ = true; }
  // min-replicas-to-write.
  int count_good() const;
  std::size_t good() const { return good_; }          // as last counted; any thread
  std::size_t good_max() const { return good_max_; }  // since the start; any thread
  // The age of the oldest write that a replica has not acknowledged.
  std::int64_t lag_ms(const replication::ReplicaFeed& replica) const;
  void refresh_policy();
  // With repl-ack-mode quorum: no majority of the voters follows, so writes are refused.
  void set_lacks_majority(bool lacks) {
    lacks_majority_ = lacks;
    refresh_policy();
  }

 private:
  void note_extensions();
  void forget_deleted_values();
  bool can_hold(const Feed& feed, replication::Extension extension) const;
  void review_refused();

  Node& node_;
  bool imports_exact_vectors_ = false;
  LaggingReplicas lagging_;
  Feeds feeds_;
  std::vector<std::unique_ptr<Feed>> ended_;
  std::uint64_t last_id_ = 0;
  bool has_changed_ = false, lacks_majority_ = false;
  std::atomic<std::size_t> good_ = 0, good_max_ = 0;
  std::map<std::string, Refused> refused_;
  bool has_refusal_news_ = false;
  std::vector<replication::Extension> in_use_;                 // at the last check
  std::map<replication::Extension, std::int64_t> used_until_;  // offsets of the log
};

}  // namespace banyan::node
