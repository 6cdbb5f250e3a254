// Acknowledgements: the offsets that replicas and the local disk have acknowledged, and the clients
// that wait for them (WAIT, WAITAOF).
//
// Vocabulary   A *reader* is a source of acknowledgements. It is either a replica, identified by
//              the id of its feed, or the local disk.
// Invariants   Each wait is answered exactly once, unless it is cancelled.
// Threads      The main worker's. Other workers post to the main loop; INFO reads alone.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "data/log/reply_gate.h"
#include "node/node.h"

namespace banyan::node {

class Acknowledgements {
 public:
  using Done = std::move_only_function<void(const log::Release&)>;
  static constexpr Bytes kRequest = "*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n";

  explicit Acknowledgements(Node& node) : node_(node) {}

  // `done` gets the number of replicas that were reached. One wait per token at a time.
  void wait(const log::Need& need, std::uint64_t token, Done done);
  bool cancel(std::uint64_t token);  // returns false if the token is not waiting
  log::Release reached(const log::Need& need) const {
    return {.copies = gate_.count_acked(need.offset, need.copies_on_disk),
            .on_local_disk = gate_.on_local_disk(need.offset)};
  }
  std::size_t waiting() const { return waiters_.size(); }
  std::optional<Instant> last_wait_for_replicas() const { return last_wait_for_replicas_; }

  void add_disk();
  void on_disk(log::Offset synced);
  void remove_disk();
  // Called for each position that the local disk reaches.
  void set_on_disk(std::function<void(log::Offset)> hook) { on_disk_ = std::move(hook); }

  // Returns true for the replica's first acknowledgement.
  bool on_replica(std::uint64_t feed, log::Offset applied, log::Offset fsynced);
  void remove_replica(std::uint64_t feed);
  // Ends all waits, because this node has become a replica and gets no more acknowledgements.
  void release_all();

  // Asks the replicas to acknowledge at the end of this turn, or at once.
  void request() { is_wanted_ = true; }
  void request_now();
  void on_turn();
  void tick();

 private:
  void release(const log::ReplyGate::Releases& releases);

  Node& node_;
  log::ReplyGate gate_;
  std::set<std::uint64_t> replicas_;  // those that are registered with gate_
  std::map<std::uint64_t, Done> waiters_;
  std::function<void(log::Offset)> on_disk_ = [](log::Offset) {};
  bool is_wanted_ = false;
  std::optional<Instant> last_wait_for_replicas_;
};

}  // namespace banyan::node
