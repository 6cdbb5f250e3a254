// PlannedFailover: the driver of replication::Failover: FAILOVER on this node. It decides nothing.
//
// Threads   The main worker's; begin() and abort() alone on the node. INFO reads alone.
#pragma once

#include "protocols/replication/failover.h"

namespace banyan::node {

class Node;

// What a failover needs from the node's replication.
class FailoverOwner {
 public:
  virtual bool is_primary() const = 0;
  virtual replication::failover::View view() const = 0;
  // Become a replica of this replica, which must become a primary first.
  virtual void hand_over_to(const replication::Address& target) = 0;
  virtual void take_back() = 0;
  virtual void append_ack_request() = 0;
  // While on, the log gets no automatic entries.
  virtual void still_log(bool still) = 0;

 protected:
  ~FailoverOwner() = default;
};

class PlannedFailover {
 public:
  PlannedFailover(Node& node, FailoverOwner& owner) : node_(node), owner_(owner) {}

  // FAILOVER and FAILOVER ABORT: the error is the reply.
  Result<> begin(const replication::failover::Request& request);
  Result<> abort();
  void on_acks();
  void on_other_role();
  void on_hand_over(replication::HandOver to);
  void tick();

  const replication::Failover& core() const { return failover_; }
  // The primary is about to shut down, and asks its Sentinels for a failover. Alone on the node.
  void set_wanted(bool is_wanted) { is_wanted_ = is_wanted; }
  bool is_wanted() const { return is_wanted_; }

 private:
  void on(const replication::failover::Event& event);
  void carry_out();

  Node& node_;
  FailoverOwner& owner_;
  replication::Failover failover_;
  replication::failover::Actions actions_;
  bool carrying_out_ = false, is_wanted_ = false;
};

}  // namespace banyan::node
