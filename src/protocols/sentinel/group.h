// Group: a primary, its replicas, and the Sentinels that watch it, as this Sentinel sees them.
//
// Data that the parts share: monitoring records what peers answer, opinion judges it, election and
// failover act. Each part is functions on a Group and a Step.
//
// Vocabulary   *Down* (s_down): this Sentinel has not heard from a peer for too long. *Agreed down*
//              (o_down): enough Sentinels say so about the primary.
// Invariants   No two peers of one kind have the same address; no replica has the primary's.
//              config_epoch and the ballot's epoch never decrease.
// Threads      None.
#pragma once

#include <list>
#include <set>

#include "base/check.h"
#include "base/rng.h"
#include "protocols/quorum/epoch_reserve.h"
#include "protocols/quorum/opinions.h"
#include "protocols/quorum/timing.h"
#include "protocols/sentinel/configuration.h"
#include "protocols/sentinel/info.h"
#include "protocols/sentinel/link_health.h"
#include "protocols/sentinel/names.h"
#include "protocols/sentinel/scripts.h"

namespace banyan::sentinel {

// For so long after a primary is back, another Sentinel may still be replacing it.
inline constexpr Duration kSettled = quorum::kTick;

// What lies between us and a server, which decides whether a closed link ends a lease (lease.h).
struct Route {
  std::optional<Address> unchecked{};  // our end of the link, until we have asked the server for it
  Address asked{};                     // the same afterwards
  bool is_direct = false;              // the server sees that address: there is no TCP proxy
  bool is_closed = false;              // in an orderly way, since the last reply
};

struct Peer {
  enum class Kind : std::uint8_t { primary, replica, sentinel };
  enum class Move : std::uint8_t { none, sent, in_progress, done };  // to follow a new primary
  enum class Identity : std::uint8_t { unknown, member, stranger };  // identity.h

  Peer(PeerId number, Kind what, Address where, AwakeInstant now)
      : id(number),
        kind(what),
        address(std::move(where)),
        commands(number, now),
        messages({number, LinkKind::messages}),
        role_since(now),
        source_since(now),
        linked_since(now) {}

  bool is_data() const { return kind != Kind::sentinel; }
  bool is_down() const { return down_since.has_value(); }
  // Two addresses may belong to one process, which must not be told to follow itself.
  bool is_same_process(const Peer& other) const {
    return !run_id.empty() && run_id == other.run_id;
  }

  PeerId id;
  Kind kind;
  Address address;
  std::string run_id{};
  CommandLink commands;
  Link messages;
  LinkHealth health{};
  AwakeInstant message_at{};  // the last on the link for messages
  std::optional<AwakeInstant> down_since{};
  std::optional<AwakeInstant> last_down{};
  std::optional<AwakeInstant> hello_sent_at{};
  Identity identity = Identity::unknown;  // of the process at its address
  bool is_info_current = false;           // its INFO or its id came over the present connection

  // Of servers of data:
  std::optional<Info> info{};
  std::string info_text{};
  AwakeInstant info_at{};
  std::optional<AwakeInstant> info_asked_at{};
  AwakeInstant role_since;           // since when it reports the role that it reports
  AwakeInstant source_since;         // since when it follows the primary that it follows
  AwakeInstant linked_since;         // or not
  AwakeInstant refuses_since{};      // to copy that primary
  AwakeInstant met_at{};             // its present process
  quorum::History member_history{};  // of the last member that was there before
  bool was_replica = false;          // that member
  bool is_clone = false;             // a stranger that was made from a copy of the group's data
  bool may_lead = true;              // by its priority, which a server reports only as a replica
  std::optional<AwakeInstant> loaded_at{};  // its files, if we saw it load them at its start
  bool is_wait_told = false;                // for that load
  bool may_hang = false;                    // on its link to a primary that has restarted
  std::optional<AwakeInstant> rebooted_at{};
  bool is_script_ended = false;  // by us, since it counts as down
  bool is_behind = false;        // a primary that says so: a replica holds newer data
  bool is_doubted = false;       // a primary that has restarted: a member seems to outdo it
  bool has_lost_writes = false;  // its own INFO has confirmed that
  Move move = Move::none;
  AwakeInstant moved_at{};
  std::int64_t stamp = 0;  // to be returned with a lease, once
  AwakeInstant stamped_at{};
  std::optional<AwakeInstant> lease_sent_at{};
  bool is_lease_given = false;  // by what was sent then
  AwakeInstant floor_asked_at{};
  bool awaits_floor = false;  // on the present connection
  Route route{};
  std::optional<Address> listed_as{};  // by its primary, which knows it by no other name
  std::set<std::string> missing_rights{};
  bool are_rights_checked = false;               // on the present connection
  std::optional<AwakeInstant> handed_over_at{};  // its role; its clients are still connected

  // Of Sentinels:
  AwakeInstant hello_at{};
  std::optional<AwakeInstant> joined_at{};  // as an additional one, which has taken no other's seat
  // The hellos that arrive together, over all servers, are one *round*.
  AwakeInstant round_at{}, previous_round_at{};
  std::optional<AwakeInstant> asked_at{};
  quorum::Vote vote{};                          // as they said it
  bool has_turned = false;                      // against the primary, with this vote
  std::optional<AwakeInstant> floor_told_at{};  // its last answer about the floor: see lag_floor.h
  bool has_forgotten_floor = false;             // according to that answer
};

// Our promises to a primary that needs leases (lease.h).
struct Lease {
  Duration length{};  // 0: it needs none
  quorum::Promises::Number promise = 0;
  std::optional<Address> holder{};  // the server we are bound to; none: forgotten
  AwakeInstant until{};
  Address against{};  // gets none until `turned_until`: we helped to elect another
  AwakeInstant turned_until{};
};

// The reason for a failover, if it is not that the primary is down.
struct Order {
  bool is_forced = false;       // by a person: it goes on without a majority
  bool is_coordinated = false;  // the primary hands its role over, and loses nothing
  bool is_plain = false;        // it ceases to be coordinated if the primary cannot (handover.h)
  PeerId wanted = 0;            // the new primary; 0: the best
};

struct Failover {
  enum class State : std::uint8_t {
    none,
    wait_start,      // a candidate, until it is elected
    select_replica,  // a leader, from here on
    send_no_one,
    wait_promotion,
    reconfigure_replicas,
  };
  State state = State::none;
  Epoch epoch{};
  Epoch asked{};            // all Sentinels have been asked for votes in it
  AwakeInstant since{};     // of the state
  AwakeInstant started{};   // of this attempt: its first election
  int round = 0;            // elections held in this attempt
  Instant voted_at{};       // for ourselves, by the real clock: when the last of them began
  bool has_turned = false;  // against the primary, with that vote
  AwakeInstant next_round{};
  AwakeInstant
      not_before{};  // when the next attempt may start; until then we leave it to `left_to`
  std::string left_to{};
  Order order{};
  bool is_delay_told = false;
  bool lacked_replica = false;  // which is why this attempt ended
  PeerId promoted = 0;
  std::string handed_replid{};              // the primary's, when it was told to hand over
  std::string refusal{};                    // its error in reply to that
  std::optional<AwakeInstant> looked_at{};  // when all was ready: is the primary still gone?
};

struct VotePromise {
  quorum::Promises::Number number = 0;
  bool has_leases = false;  // the group
};

struct Group {
  Group(GroupSettings chosen, Peer first)
      : settings(std::move(chosen)), primary(std::move(first)) {}

  Peer* find(PeerId id);
  Peer* find_replica(const Address& address);
  Peer* find_sentinel(const std::string& run_id);
  const Peer* promoted() const;
  // The server that clients and other Sentinels are told: the promoted replica, as soon as it is
  // the primary.
  const Peer& leader() const;
  const Address& current_primary() const { return leader().address; }
  bool lacks_sentinels() const { return 1 + sentinels.size() < sentinels_min; }
  // The number of Sentinels among which a majority is counted, this one included.
  std::size_t electorate() const;
  // Whether this Sentinel and the others for which `holds` is true are a majority.
  template <class Condition>
  bool is_majority(Condition&& holds) const {
    const auto others = static_cast<std::size_t>(std::ranges::count_if(sentinels, holds));
    return 1 + others >= quorum::majority(electorate());
  }
  template <class F>
  void for_each_peer(F&& visit) {
    visit(primary);
    for (Peer& peer : replicas) visit(peer);
    for (Peer& peer : sentinels) visit(peer);
  }

  GroupSettings settings;
  Epoch config_epoch{};
  quorum::Ballot ballot;
  // A list of Sentinels that has begun empty is incomplete until it has this many, with this one.
  std::size_t sentinels_min = 1;
  bool is_incomplete_told = false;
  VotePromise vote_promise{};
  std::optional<AwakeInstant> voted_at{};  // for another
  Peer primary;
  std::list<Peer> replicas{}, sentinels{};
  quorum::Opinions opinions;  // of other Sentinels: the primary is down
  std::optional<AwakeInstant> agreed_down_since{};
  Failover failover;
  Lease lease{};
  std::vector<quorum::Position> floors{};  // see lag_floor.h; one for each replication id
  AwakeInstant floors_at{};                // when they last changed
  bool has_forgotten_floor = true;         // the primary has told us none since our start
  // The last primary, if it could not be reached when it was replaced: it may still accept writes.
  PeerId unaware = 0;
  std::optional<AwakeInstant> given_back_at{};  // the last attempt to give the role back
  std::optional<AwakeInstant> leaving_since{};  // the primary; until we have tried to replace it
};

// The state of this Sentinel that does not belong to a group.
struct Self {
  Self(std::string id, std::uint64_t seed) : run_id(std::move(id)), rng(seed) {}

  PeerId next_peer() { return ++last_peer; }
  // The address that others are told: a host name if configured, or if nothing better is known.
  Address told(const Address& address) const {
    return announces_hostnames ? address : Address{names.ip_of(address.host), address.port};
  }
  // The address for the configuration file, which may contain host names only if resolving them is
  // enabled.
  Address kept(const Address& address) const {
    return resolves_hostnames ? address : Address{names.ip_of(address.host), address.port};
  }
  std::string client_name(LinkKind kind) const;  // of our connections to peers
  bool signs_hellos() const { return sign && !password.empty(); }
  bool may_be_host(Bytes host) const { return resolves_hostnames || is_ip(host); }
  std::string run_id;
  Epoch current_epoch{};
  Epoch covered_at_start{};  // up to here we may have voted, whatever the file says
  Address announced{};
  int listening_port = 26379;
  bool resolves_hostnames = false, announces_hostnames = false;
  std::string user{}, password{};                // for other Sentinels
  std::string own_password{};                    // that our clients need
  std::string server_user{}, server_password{};  // for the groups that have no login of their own
  Periods periods{};
  // A vote is sent only when a restart cannot make us contradict it. With leases it must not be
  // forgotten either: there only a disk that takes nothing is an excuse, since we could not start.
  bool may_tell(const quorum::Vote& vote, const VotePromise& promise, AwakeInstant now) const {
    const bool is_excused = promise.has_leases ? promises.is_failing() : promises.is_held_up(now);
    return promises.kept(promise.number) || (is_excused && reserve.has(vote.epoch));
  }
  quorum::Promises promises;
  quorum::EpochReserve reserve;
  Names names;
  Scripts scripts;
  Sign sign = nullptr;
  Rng rng;
  PeerId last_peer = 0;
  bool is_tilted = false;
  Instant clock{};  // the real one, which goes on while we are stopped
};

// What the parts share while one event is handled.
struct Step {
  AwakeInstant now;
  Self& self;
  Actions& out;

  // Keeps our epoch at least as high as any that we hear of.
  void see_epoch(Epoch epoch, const Group& group);
  // The text names the peer as Redis does: "slave 10.0.0.2:6379 10.0.0.2 6379 @ mymaster ...".
  void announce(Level level, const char* name, const Group& group, const Peer& peer,
                const std::string& more = {});
  void announce(Level level, const char* name, const Group& group) {
    announce(level, name, group, group.primary);
  }
  void announce_text(Level level, const char* name, const Group& group, std::string text);
  // Runs the client reconfiguration script, if the group has one.
  void tell_clients(const Group& group, bool is_leader, const Address& to);
  // Maps the address that another Sentinel uses for a server of this group to ours.
  Address ours(const Group& group, const Address& address) const;
};

// The name of this command on a data server, after rename-command.
std::string command_name(const Group& group, const Peer& peer, const std::string& name);

const char* to_string(Peer::Kind kind);        // "master", "slave", "sentinel"
const char* to_string(Failover::State state);  // as SENTINEL MASTER says it

}  // namespace banyan::sentinel
