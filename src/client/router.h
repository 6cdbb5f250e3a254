// Router: sends each command to the server that should run it, and returns the reply. It supports
// single servers, groups that Sentinels watch, clusters, and rings of groups.
//
// How it works  If a command's server is gone or redirects it, the command is retried on the new
//               server until its deadline. A command that may have run is retried only if it is
//               read-only. While a primary is missing, its replicas are asked every 20 ms whether
//               one of them has taken over.
// Structure     The Router owns the following parts, connects them, and is their public interface.
//
//                 RequestDispatcher  sends, repeats and ends requests (with ServerChoice,
//                                    ParkedRequests and OwnWrites)
//                 RequestPool        the Request objects
//                 Detours            tracks when commands could overtake each other
//                 DedicatedSessions  sequences of commands that have a connection of their own
//                 ServerSet          the servers and their connections
//                 GroupTable         the groups, and which of them serves each place
//                 Discovery          finds primaries, replicas and the owners of slots
//                 GroupRing          places keys without slots, and ejects failing servers
//                 TrafficCounter     the statistics
//
//               The dispatcher calls the parts that follow the topology. They do not depend on it,
//               and report back through TopologyOwner.
// Invariants    Every command ends exactly once, by its deadline. Of two commands for the same
//               place, the earlier one runs first, unless it has to be retried; see detours(). A
//               command that is reported as not run never runs.
// Threads       Only the event loop's thread.
// Failure       Answer::on_failure() reports failures. Errors from a server are delivered as
//               replies, except for those that say where or when the command can run.
// Callbacks     An Answer never runs inside a call to the Router, except with the reply to an
//               earlier command. It may start and cancel other commands, but must not destroy the
//               Router.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "client/dedicated_sessions.h"
#include "client/deployment.h"
#include "client/detours.h"
#include "client/discovery.h"
#include "client/group_ring.h"
#include "client/group_table.h"
#include "client/request_dispatcher.h"
#include "client/request_pool.h"
#include "client/server_set.h"
#include "client/topology_owner.h"
#include "client/tracker.h"
#include "client/traffic_counter.h"

namespace banyan::client {

class Router final : private Server::Owner, private TopologyOwner {
 public:
  using Ticket = RequestTicket;

  Router(Loop& loop, Deployment deployment, std::uint64_t seed);
  ~Router();
  Router(const Router&) = delete;
  Router& operator=(const Router&) = delete;

  void set_tracker(Tracker* tracker) { tracker_.set(tracker); }

  void set_observer(ServerEvents::Observer observer) { events_.set(std::move(observer)); }
  // The callback runs when a place has been assigned to another server. It must not use the Router.
  void set_on_route_changed(std::function<void()> call) { on_route_changed_ = std::move(call); }
  // From now on, flushing `list` also flushes this Router, which must not outlive it.
  void flush_with(FlushList& list) { servers_.flush_with(list); }

  // Returns an empty string for the next command, which reuses the buffer of an earlier one.
  std::string take_buffer() { return requests_.take_buffer(); }
  // The command is written by the next flush(), or when the connection to its server opens.
  // Only a command that reads and has no session may have a pause, which counts toward its timeout.
  Ticket start(Command command, Answer& answer, Duration pause = {}) {
    return pause == Duration{} ? dispatcher_.start(std::move(command), answer)
                               : dispatcher_.start_after(pause, std::move(command), answer);
  }
  // Stops waiting for the command, so that its Answer is never called. This has no effect if the
  // command has already ended.
  void cancel(Ticket ticket) { dispatcher_.cancel(ticket); }
  // Asks the server to unblock a resumable command, so that Answer::renew() is called. This has no
  // effect if the command has only just been sent, or if CLIENT UNBLOCK is forbidden.
  void interrupt(Ticket ticket) { dispatcher_.interrupt(ticket); }
  void flush() { servers_.flush(); }

  Place place_of(Bytes key) const;
  Place place_of_channel(Bytes channel) const;  // where its messages are published
  // Works like place_of_channel(). With a SlotMap, an event goes to the group that has its key.
  Place place_of_message(Bytes channel, Bytes text) const;
  // Returns the places that name the present groups. They do not depend on the owners of slots.
  std::vector<Place> group_places() const { return groups_.group_places(); }
  bool names_group(Place place) const { return place != kAnywhere && !groups_.is_slot(place); }
  // Returns one place for each group that has keys. For a cluster, the result is empty until the
  // slots are known.
  std::vector<Place> all_places() const;
  // Returns the group of a place, or null if it is not known yet. Callers use this to find out
  // whether two places belong to the same group.
  const Group* find_group(Place place) const { return groups_.find(place); }
  // Returns the number of the place's group, which does not change.
  std::size_t group_at(Place place) const { return groups_.group_at(place); }
  std::optional<Address> primary_at(Place place) const;
  // Works like primary_at(), for a caller that opens its own connection. The Router also starts to
  // monitor that server, so that it notices a failure.
  std::optional<Address> watch_primary_at(Place place) const;
  // Returns whether `address` is the primary of any group.
  bool is_primary(const Address& address) const { return groups_.is_primary(address); }
  // Returns the present members of all groups, and the Sentinels that the URLs name. While no
  // member is known, it returns the servers that are being asked for them.
  struct Peer {
    Server* server;
    std::string group;  // its name, if it has one
  };
  std::vector<Peer> peers() const;
  Discovery& discovery() { return discovery_; }
  // Sends a PING to a server whose link has failed, so that the observer learns how it is now.
  void try_again(Server& server);
  // Leaves a server out of the ring, or puts it back, because another Router has done so. It calls
  // no Answer and no observer.
  void set_ejected(const Address& server, bool is_ejected) { ring_.adopt(server, is_ejected); }
  // Increases whenever a server is ejected from the ring or put back.
  std::uint64_t ring_changes() const { return ring_.changes(); }
  bool is_cluster() const { return deployment_.is_cluster; }
  // Also true for active sites, each of which has all keys.
  bool has_one_group() const { return has_one_group_; }
  // Returns whether the deployment is a single server that has no replacement.
  bool is_plain() const { return has_one_group() && !groups_.at(0).has_alternatives; }
  // The Router's internal commands do not count.
  bool is_idle() const { return dispatcher_.is_idle(); }
  // Adds the Router's counters to `sums`, which has one entry for each origin, in their order. A
  // cluster has a single entry.
  void add_traffic(std::span<Traffic> sums) const { traffic_.add_to(sums, requests_); }
  // Increases when a command has to be retried, or when a place is assigned to another server.
  // Commands that are started after that may run before those that are still in progress.
  std::uint64_t detours() const { return detours_.count(); }
  Instant now() const { return loop_.now(); }
  Instant write_began() const { return dispatcher_.write_began(); }  // of the latest write
  std::uint64_t draw() { return rng_.next(); }                       // returns a random number
  const Deployment& deployment() const { return deployment_; }

  // Opens a session for commands that need a connection of their own, such as WATCH and the
  // commands that follow it.
  SessionId open_session(Place place) { return sessions_.open(place); }
  // `is_clean` means that the connection's state is unchanged, so that it can be reused.
  void close_session(SessionId session, bool is_clean) {
    dispatcher_.close_session(session, is_clean);
  }

  // If exactly one command is in progress, returns the connection on which it waits for its reply.
  // Returns null if there are other commands, or if other work must be done in the meantime.
  Stream* only_awaited() const { return dispatcher_.only_awaited(); }

 private:
  void report_loss(Server& server, const Link& link, bool had_requests, const Error& cause);

  // Server::Owner
  void on_reachable(Server& server) override;
  void on_lost(Server& server, Link& link, std::vector<Link::Lost> lost,
               const Error& cause) override;
  void on_push(const resp::Value& value) override { tracker_.on_push(value); }
  void on_gone() override { tracker_.forget_all(); }

  // TopologyOwner
  const ServerEvents& events() const override { return events_; }
  void probe(Duration timeout, Server& server, OnAnswers on_answers) override {
    dispatcher_.ask(timeout, server, {{"PING"}}, std::move(on_answers), true);
  }
  void ask_within(Duration timeout, Server& server, const std::vector<Words>& commands,
                  OnAnswers on_answers) override;
  void on_route_changed() override;
  void on_replaced(const Server& server) override { dispatcher_.protect_order(server); }
  void on_route_available() override { dispatcher_.resume_parked(); }
  void on_tracking_lost() override { tracker_.forget_all(); }
  void on_refused(const Server& from, const std::string& reason) override {
    dispatcher_.reject_parked(from, reason);
  }
  void on_renewed(Server& server) override;
  bool has_sent(const RouteTest& test) const override { return requests_.has_sent(test); }
  void break_sessions(const RouteTest& test) override { sessions_.break_if(test); }

  // Each part is declared after those that it uses. In particular, `tracker_` outlives `servers_`,
  // whose connections call on_gone() when they are destroyed.
  Loop& loop_;
  const Deployment deployment_;
  const bool has_one_group_ =
      !deployment_.has_slots() && (deployment_.origins.size() == 1 || deployment_.has_sites());
  Rng rng_;
  std::function<void()> on_route_changed_ = [] {};
  TrackerFeed tracker_;
  ServerEvents events_;
  ServerSet servers_;
  GroupTable groups_;
  Discovery discovery_;
  TrafficCounter traffic_;
  GroupRing ring_;
  DedicatedSessions sessions_;
  RequestPool requests_;
  Detours detours_;
  RequestDispatcher dispatcher_;
};

}  // namespace banyan::client
