// Guardian: the driver of replication::Safekeeping. It reports this node's history and whether a
// failover is possible to the core. It makes a restarted primary wait for the members of its group
// and step down for a better one, unless its data are a restored backup.
//
// Threads   The main worker's. INFO reads alone.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "node/log/restored.h"
#include "node/node.h"
#include "node/replication/member_survey.h"
#include "node/replication/primary_lease.h"
#include "node/replication/replicas.h"
#include "node/replication/stored_members.h"
#include "protocols/replication/psync.h"
#include "protocols/replication/replica_feed.h"
#include "protocols/replication/safekeeping.h"

namespace banyan::node {

class Guardian {
 public:
  Guardian(Node& node, replication::Safekeeping& core, PrimaryLease& lease,
           const Replicas& replicas)
      : node_(node),
        core_(core),
        lease_(lease),
        replicas_(replicas),
        stored_(node),
        survey_(node) {}

  const replication::Membership& membership() const { return stored_.membership(); }
  void read_members() { stored_.read(); }  // before the data are loaded
  // Before start(), with the data of the node's files. Alone on the node.
  void on_loaded(const Restored& restored);
  void start(bool is_primary);
  void tick();
  // Before each handshake with a primary.
  void report_history();
  void hear_replica(const replication::ReplicaFeed& replica,
                    const replication::PsyncRequest& request);

  // A member has copied the data of this primary, or the group needs no copy.
  void on_copied();
  // A Sentinel reports that this member is loading its files.
  void hear_of_loading(const replication::Address& member);
  // A Sentinel reports the lag floor that it has from before this primary's restart.
  void hear_of_floor(const quorum::Position& floor);
  // A Sentinel reports that it does not know that floor, because it has restarted too.
  void hear_of_forgotten_floor(const std::string& sentinel);
  // This node has become a replica of that primary.
  void on_follow(const replication::Address& primary);

  // Whether this node has started from a restored backup, and has not followed another node since.
  bool is_restored() const { return is_restored_; }
  // The loading members for which this primary waits, as in MemberSurvey::loading().
  const std::string& awaited() const { return awaited_; }
  // Whether this primary has restarted below its former floor, or too few Sentinels know that floor
  // to tell, and an absent member may still have reached it.
  bool may_be_below_floor() const {
    return !absent_.empty() && (has_lacked_floor_ || doubts_floor_);
  }
  // These two are empty unless that is so. The second explains the wait and its remedy.
  std::string absent_members() const;
  std::string describe_absence() const;
  quorum::Tenure tenure() const;  // alone on the node
  // The replicas for which this primary has stepped down. No replica in the list has all the writes
  // of an earlier one and more.
  struct Successor {
    replication::Address address;
    quorum::History history;
  };
  const std::vector<Successor>& successors() const { return successors_; }

 private:
  Instant now() const;
  void hold_writes();
  void release_writes();
  void remember_members();
  void await_members();
  bool has_only_restarted() const;
  void await_absent();
  void end_restore();

  Node& node_;
  replication::Safekeeping& core_;
  PrimaryLease& lease_;
  const Replicas& replicas_;
  StoredMembers stored_;
  MemberSurvey survey_;
  std::string awaited_;
  std::vector<replication::Address> absent_;  // the members that have not connected since the start
  std::set<std::string> forgetful_;           // the Sentinels that do not know the floor
  bool has_lacked_floor_ = false, doubts_floor_ = false;
  bool has_kept_all_ = false;  // its files had every write that it has acknowledged
  bool was_watched_ = false, may_hide_group_ = false;  // according to the loaded files
  Restored::Origin origin_ = Restored::Origin::saved;
  bool has_started_ = false, is_restored_ = false, was_copied_ = false;
  bool lacks_history_ = false;
  std::vector<Successor> successors_;
};

}  // namespace banyan::node
