// SearchServers: the servers of the world "indexes", and the events that befall them.
//
// Threads   None. All functions but the constructor are for the scripts of the stage.
#pragma once

#include <map>

#include "sim/worlds/resp_client.h"

namespace banyan::sim {

class SearchServers {
 public:
  using Words = RespClient::Words;
  enum class Mode : std::uint8_t { group, cluster, sites };

  // The connections of one script.
  class Caller {
   public:
    explicit Caller(SearchServers& servers) : servers_(servers) {}
    // Returns the reply to the last command.
    resp::Value call_all(NodeId node, const std::vector<Words>& commands);
    resp::Value call(NodeId node, const Words& words) { return call_all(node, {words}); }
    // Follows the redirections of a cluster.
    resp::Value route(NodeId first, const Words& words);

   private:
    SearchServers& servers_;
    std::map<NodeId, RespClient> clients_;
  };

  SearchServers(Stage& stage, Mode mode);

  // Returns when the servers have found each other. One node of a cluster stays outside.
  void form(Caller& caller);
  // Performs one random event. `key` is in the slot that may move.
  void disturb(Caller& caller, const std::string& key);
  // Makes one server of a group the primary, and the other its replica.
  void choose_primary(Caller& caller);

  Mode mode() const { return mode_; }
  // The servers that clients know.
  std::span<const NodeId> members() const { return std::span(nodes_).first(member_count_); }
  NodeId any_member() { return nodes_[world_.rng().below(member_count_)]; }
  std::uint64_t moved_slots() const { return moved_slots_; }

 private:
  std::string settings_of(std::size_t number) const;
  bool leads(NodeId node);
  void move_slot(Caller& caller, const std::string& key);

  Stage& stage_;
  World& world_;
  const Mode mode_;
  const std::uint64_t threads_;
  std::vector<NodeId> nodes_;
  std::size_t member_count_ = 0;
  NodeId client_{};
  std::optional<NodeId> full_;  // the server that is above its limit of memory
  std::uint64_t moved_slots_ = 0;
};

}  // namespace banyan::sim
