// Survey: what is known about a deployment: its nodes, their groups, and the primary of each group.
//
// Vocabulary   A *group* is a primary with its replicas; a node keeps its *place* in the group when
//              roles change. A node that does not answer is *down* if other nodes confirm that, and
//              otherwise *unreachable* from here. A *machine* is identified by a host name or an IP
//              address, unless the platform names it. A group is *listed* if a SlotMap names its
//              servers instead of its Sentinels.
// Invariants   A replica is in the group of its primary, and a primary stays in the group in which
//              it was. Nodes are discovered from the reports of other nodes, and are forgotten when
//              the nodes that should know them no longer report them.
// Threads      None. Each event carries the current time.
// Failure      None. What servers report is shown even if it is wrong.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/router.h"
#include "operations/report.h"
#include "topology/slot_map.h"

namespace banyan::operations {

struct Node {
  enum class State : std::uint8_t { waiting, up, unreachable, down };
  State state = State::waiting;
  std::string error = {};        // why it is not up
  bool refuses_login = false;    // it runs, but `error` is its reply
  std::string trial_error = {};  // why new connections fail, although the one for the polls works
  UnixMs since = 0;              // when it entered this state
  UnixMs heard = 0, named = 0;
  bool is_sentinel = false, is_given = false;  // `is_given`: the user named it
  bool is_called_down = false;
  bool shows_all = false;  // a Sentinel that the user named without a group
  // A SlotMap lists it, or it was a replica since it was last dropped from that list. Another
  // server that claims to be the primary of a listed group has been replaced, and has old data.
  bool is_member = false;
  Facts facts = {};
  Report report = {};                        // without `known`, which is large
  std::map<std::string, bool> links = {};    // whether each link that its report lists works
  std::string machine = {}, host_name = {};  // according to the platform
  std::string id = {};                 // its cluster ID or, with a SlotMap, the name of its group
  std::set<std::string> watches = {};  // the groups that a Sentinel monitors
  std::string label = {};              // the name under which a server's group is shown
  std::string watched_as = {};         // of a server: the name that Sentinels give its group
  std::string mapped_primary = {};     // a replica's primary according to CLUSTER NODES
  UnixMs primary_since = 0;            // 0: it is not a primary
  std::size_t group = 0;               // 0: not known yet
  // The lag of a replica in bytes and in time, as its primary last reported it.
  std::optional<std::int64_t> behind = {}, lag_ms = {};
  bool is_unheard = false;       // by its primary, although the link may still seem to be up
  bool has_no_failover = false;  // cluster-replica-no-failover is set

  bool is_up() const { return state == State::up; }
  bool is_following() const { return facts.is_linked && !is_unheard; }
  bool is_full() const;  // it has as many connections as it accepts
  // It accepts no connections, or answers with an error that is not about the login of who asks.
  bool turns_clients_away() const {
    return is_full() || !trial_error.empty() || (refuses_login && !concerns_login(error));
  }
  // Returns whether its own link to that node works, or nothing if it does not say.
  std::optional<bool> reaches(const std::string& address) const;
  std::set<std::string> missed_peers() const;  // all nodes that it does not reach
};

struct Group {
  std::string name, primary;  // `primary` is an address, or empty if unknown
  std::vector<std::string> nodes = {};
  std::vector<std::pair<int, int>> slots = {};
  std::string watched_as = {};  // its name for Sentinels; empty for a listed group without any
};

class Survey {
 public:
  enum class Kind : std::uint8_t { servers, sentinels, cluster };
  explicit Survey(const client::Deployment& deployment);

  Kind kind() const { return kind_; }
  bool is_encrypted() const { return is_encrypted_; }
  const std::map<std::string, Node>& nodes() const { return nodes_; }  // by address
  const std::map<std::size_t, Group>& groups() const { return groups_; }
  const Group* find_group(const std::string& address) const;  // null if the node is in no group
  // A server can have several addresses. Returns the one under which nodes() has it.
  const std::string& known_as(const std::string& address) const;
  // The addresses that the SlotMap has for each listed group, by the name of the group.
  const std::map<std::string, std::vector<std::string>>& listed() const { return listed_; }
  // Returns the primary of the named group if it answers and the Sentinels, if any, agree.
  // Otherwise returns an empty string.
  std::string primary_of(const std::string& group) const;
  bool has_replica_in_sync(const std::string& primary) const;
  // Returns the node for long-running reads: a replica that is in sync, or else the primary.
  std::string reader_of(const Group& group) const;
  const std::vector<std::pair<int, int>>& slots_without_owner() const { return unowned_; }
  // The number of slots of the cluster or the SlotMap; 0 if keys are not distributed by slots.
  std::uint32_t slots() const { return slot_count_; }
  bool has_map() const { return map_time_ != 0; }
  // In a cluster, a primary without slots serves no keys.
  bool serves_keys(const Group& group) const {
    return kind_ != Kind::cluster || !group.slots.empty();
  }
  const Node* leader_of(const Group& group) const;  // its primary if that answers, or else null
  // A primary that replaces another, or restarts, has no report from a backup program that has
  // stopped. The last report is then used, and grows older.
  std::optional<BackupAges> backup_of(const Group& group) const;

  // These are called when a node has replied or failed to reply.
  void on_info(const std::string& address, Facts facts, UnixMs now);
  void on_report(const std::string& address, Report report, UnixMs now);
  // Takes the nodes and slots of a cluster from one of its members.
  void on_cluster_nodes(const std::string& from, const std::vector<ClusterNode>& all, UnixMs now);
  void on_hello(Bytes message, UnixMs now);  // a message that a Sentinel has published
  void on_slot_map(const topology::SlotMap& map);
  void on_failure(const std::string& address, Bytes why, UnixMs now, bool refuses_login = false);
  void on_trial(const std::string& address, Bytes error);  // empty if the connection has worked
  void on_machine(const std::string& address, const std::string& machine,
                  const std::string& host_name = "");
  // Forgets the node, unless it has answered since.
  void on_removed(const std::string& address, UnixMs when);
  // Derives states and groups from the events so far. This may remove nodes.
  void conclude(UnixMs now);
  // Ends a survey that is made only once. The nodes that have not been asked count as unreachable.
  void give_up_waiting(Bytes why, UnixMs now);

 private:
  void add_given(const client::Origin& origin);
  void list_servers(const std::string& group, const std::vector<Address>& servers);
  bool is_in_listed_group(const Node& node) const;
  void forget_group(const std::string& name);
  void learn_kind(Node& node);
  void learn_watched(const std::string& group, const Watched& entry, bool is_sentinel, UnixMs now);
  void name_voters(UnixMs now);
  void remember_backups(UnixMs now);
  Node& name(const std::string& address, UnixMs now);
  void set_state(Node& node, Node::State state, UnixMs now);
  std::string mapped_replica(const std::string& primary, const std::string& listed) const;
  void use_known_addresses(Facts& facts) const;
  void note_handover(const std::string& from, const std::string& to);
  void merge_twins(const std::string& address, UnixMs now);
  std::size_t group_of(Node& node, int depth);
  void forget(UnixMs now);
  void recall_given_names(UnixMs now);
  void classify_silent_nodes();
  void build_groups();
  bool is_named_primary(const std::string& address) const;
  std::string name_of(std::size_t number, const Group& group) const;
  std::string watched_name_of(const Group& group) const;
  void choose_primary(Group& group) const;

  Kind kind_ = Kind::servers;
  std::uint32_t slot_count_ = 0;
  bool is_encrypted_ = false;
  std::map<std::string, Node> nodes_;
  // Addresses that the user gave for nodes that are known under a different address. If the IP
  // addresses of all nodes change, no node is left to report the new ones, but a host name still
  // works.
  std::map<std::string, Node> given_names_;
  std::map<std::string, std::string> aliases_;  // for known_as()
  std::map<std::string, std::vector<std::string>> listed_;
  std::map<std::size_t, Group> groups_;
  std::size_t last_group_ = 0;
  std::map<std::string, std::vector<std::pair<int, int>>> slots_;  // by the owner's address
  std::vector<std::pair<int, int>> unowned_;
  std::int64_t map_epoch_ = 0;
  UnixMs map_time_ = 0;          // when a complete list of nodes was last received
  std::set<std::string> given_;  // the names of the groups that the user gave
  std::map<std::string, std::string> named_primaries_;  // by group, according to the Sentinels
  std::map<std::string, std::vector<std::pair<int, int>>> mapped_slots_;  // by a group's name
  struct LastBackup {
    BackupAges ages;
    UnixMs time;           // to which the ages refer
    UnixMs primary_since;  // with `run_id`, identifies the term of the primary that reported them
    std::string run_id;
  };
  std::map<std::size_t, LastBackup> backups_;  // by group
};

// Whether this node of a cluster has indexes, and cannot ask the other shards.
inline bool fails_searches(const Node& node) {
  return node.facts.has_wrong_login && node.report.has_indexes;
}
// Returns why the settings of this node keep it from being promoted, or an empty text.
Bytes why_never_promoted(const Node& node);
// Whether the server would accept writes as a primary only while its Sentinels answer.
bool needs_lease(const Node& node);
std::string machine_of(const std::string& address);
// Returns the name of a group that the user has given as a URL.
std::string group_name_of(const client::Origin& group);

}  // namespace banyan::operations
