// Survey: what is known of a deployment: its nodes, their groups, and which of them lead.
//
// Vocabulary   A *group* is a primary with its replicas; a *place* in it stays a node's own when
//              roles change. *Down*: others say so, too; else a node is *unreachable* from here.
//              A *machine* is what a host name or address names. A group is *listed* if a SlotMap
//              names its servers instead of its Sentinels.
// Invariants   A replica is in the group of its primary, and a primary stays where it was. Nodes
//              are found by what others tell, and forgotten once those that know do not name them.
// Threads      None. The time comes with each event.
// Failure      None; what servers say may be wrong, and is shown.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/router.h"
#include "operations/answers.h"
#include "topology/slot_map.h"

namespace banyan::dashboard {

struct Node {
  enum class State : std::uint8_t { waiting, up, unreachable, down };
  State state = State::waiting;
  std::string error = {};    // why it is not up
  std::string refusal = {};  // its last error reply to what was asked beside INFO
  UnixMs since = 0;          // it is in this state
  UnixMs heard = 0, named = 0;
  bool is_sentinel = false, is_given = false;  // by the user
  bool is_called_down = false;
  bool shows_all = false;  // of a Sentinel that was given without the name of a group
  // A SlotMap lists it, or it was a replica since it was last dropped from that list. Another
  // server that claims to be the primary of a listed group has been replaced, and has old data.
  bool is_member = false;
  Facts facts = {};
  std::string id = {};  // in a cluster; where a SlotMap gives slots to groups, the group's name
  std::set<std::string> watches = {};  // of a Sentinel: names of groups
  std::string label = {};              // of a server: the name of its group, for others
  std::string watched_as = {};         // of a server: the name that Sentinels give its group
  std::string mapped_primary = {};     // of a replica in a cluster, as the map names it
  UnixMs primary_since = 0;            // 0: it is none
  std::size_t group = 0;               // 0: not known yet
  // How far a replica is behind, in bytes and in time, as its primary last said.
  std::optional<std::int64_t> behind = {}, lag_ms = {};
  bool never_stands = false;  // for election in its cluster

  bool is_up() const { return state == State::up; }
};

struct Group {
  std::string name, primary;  // an address; empty: not known
  std::vector<std::string> nodes = {};
  std::vector<std::pair<int, int>> slots = {};
  std::string watched_as = {};  // its name for Sentinels; empty for a listed group without any
};

class Survey {
 public:
  enum class Kind : std::uint8_t { servers, sentinels, cluster };
  explicit Survey(const client::Deployment& deployment);

  Kind kind() const { return kind_; }
  const std::map<std::string, Node>& nodes() const { return nodes_; }  // by address
  const std::map<std::size_t, Group>& groups() const { return groups_; }
  const Group* find_group(const std::string& address) const;  // of a node; null: none
  // Returns the address under which a server that has several is among the nodes.
  const std::string& known_as(const std::string& address) const;
  // The addresses that the SlotMap has for each listed group, by the name of the group.
  const std::map<std::string, std::vector<std::string>>& listed() const { return listed_; }
  // Of a group by its name: the one that answers, and that its Sentinels name. Empty: none.
  std::string primary_of(const std::string& group) const;
  bool has_replica_in_step(const std::string& primary) const;
  // For what takes long: a replica that is in step, or else the primary.
  std::string reader_of(const Group& group) const;
  const std::vector<std::pair<int, int>>& slots_without_owner() const { return unowned_; }
  // Of a cluster, or of a SlotMap; 0: keys are not spread by slots.
  std::uint32_t slots() const { return slot_count_; }
  bool has_map() const { return map_time_ != 0; }
  // Returns how many Sentinels must agree that the primary of this group is down; 0: not known.
  std::int64_t quorum_of(const std::string& watched_as) const;

  // Events: a node has answered, or has not.
  void on_info(const std::string& address, Bytes info, UnixMs now);
  void on_cluster_nodes(const std::string& from, Bytes text, UnixMs now);
  // `group`: that the Sentinel was asked for.
  void on_watched(const std::string& group, const resp::Value& reply, bool are_sentinels,
                  UnixMs now);
  void on_hello(Bytes message, UnixMs now);  // that a Sentinel has published
  void on_slot_map(const topology::SlotMap& map);
  void on_refusal(const std::string& address, const std::string& error);
  void on_failure(const std::string& address, const std::string& why, UnixMs now);
  // Forgets the node, unless it has answered since.
  void on_removed(const std::string& address, UnixMs when);
  // Draws the conclusions; nodes may be gone after it.
  void conclude(UnixMs now);

 private:
  void add_given(const client::Origin& origin);
  void list_servers(const std::string& group, const std::vector<Address>& servers);
  bool is_in_listed_group(const Node& node) const;
  void forget_group(const std::string& name);
  void learn_kind(Node& node);
  Node& name(const std::string& address, UnixMs now);
  void set_state(Node& node, Node::State state, UnixMs now);
  const std::string& mapped_replica(const std::string& primary, const std::string& listed) const;
  void merge_twins(const std::string& address, UnixMs now);
  std::size_t group_of(Node& node, int depth);
  void forget(UnixMs now);
  void recall_given_names(UnixMs now);
  void judge_silent();
  void build_groups();
  bool is_named_primary(const std::string& address) const;
  std::string name_of(std::size_t number, const Group& group) const;
  std::string watched_name_of(const Group& group) const;
  void choose_primary(Group& group) const;

  Kind kind_ = Kind::servers;
  std::uint32_t slot_count_ = 0;
  std::map<std::string, Node> nodes_;
  // Addresses that the user gave, of nodes that are known by another one. A host name still leads
  // to its node after all addresses have changed, when no node is left that could tell the new
  // ones.
  std::map<std::string, Node> given_names_;
  std::map<std::string, std::string> aliases_;  // for known_as()
  std::map<std::string, std::vector<std::string>> listed_;
  std::map<std::size_t, Group> groups_;
  std::size_t last_group_ = 0;
  std::map<std::string, std::vector<std::pair<int, int>>> slots_;  // by the owner's address
  std::vector<std::pair<int, int>> unowned_;
  std::int64_t map_epoch_ = 0;
  UnixMs map_time_ = 0;          // when nodes were last named by those that know all
  std::set<std::string> given_;  // names of groups
  std::map<std::string, std::string> named_primaries_;  // by Sentinels, of their groups
  std::map<std::string, std::int64_t> quorums_;         // likewise
  std::map<std::string, std::vector<std::pair<int, int>>> mapped_slots_;  // by a group's name
};

std::string machine_of(const std::string& address);
// The name of a group that a user has given.
std::string name_of(const client::Origin& group);

}  // namespace banyan::dashboard
