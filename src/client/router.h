// Router: brings commands to the servers that are to run them, and their replies back. It follows
// one server, groups that Sentinels watch, clusters, and rings of groups.
//
// How it works  A command whose server is gone or names another one goes there next, until its
//               deadline; but what may have run is sent again only if it is read-only. While a
//               primary is missing, its replicas are asked every 20 ms whether one has taken over.
// Invariants    Every command ends exactly once, by its deadline. Of two commands that go to the
//               same place, the earlier one runs first, unless it has to be repeated: detours().
//               What has failed as not run never runs.
// Threads       The loop's.
// Failure       Answer::on_failure(). Errors of a server are replies, but for those that say where
//               or when the command can run.
// Callbacks     Never inside a call, but for replies to earlier commands. An Answer may start and
//               cancel others; it must not destroy the Router.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <vector>

#include "client/deployment.h"
#include "client/ejections.h"
#include "client/group.h"
#include "client/slot_leases.h"
#include "client/traffic.h"

namespace banyan::client {

// Hears which keys have changed that were read through a Router that tracks.
class Tracker {
 public:
  virtual void on_changed(const resp::Value& invalidation) = 0;  // as it came
  // Of some keys, nothing will be heard any more: a connection is gone, or another server has them.
  // Also inside a call.
  virtual void on_forgotten() = 0;

 protected:
  ~Tracker() = default;
};

class Router final : private Server::Owner, private RequestOwner, private Asker {
 public:
  struct Ticket {
    Request* request = nullptr;
    std::uint64_t number = 0;
  };

  Router(Loop& loop, Deployment deployment, std::uint64_t seed);
  ~Router();
  Router(const Router&) = delete;
  Router& operator=(const Router&) = delete;

  void set_tracker(Tracker* tracker) { tracker_ = tracker; }

  // Empty, with the memory of an earlier command: for the bytes of the next one.
  std::string take_buffer() {
    std::string buffer;
    if (!spare_.empty()) buffer.swap(spare_.back()->command.bytes);
    buffer.clear();
    return buffer;
  }
  // It leaves with flush(), or when its server is reached.
  Ticket start(Command command, Answer& answer);
  // It is not waited for any more: the Answer hears nothing. Nothing when it has ended.
  void cancel(Ticket ticket);
  void flush();

  Place place_of(Bytes key) const;
  Place place_of_channel(Bytes channel) const;  // where its messages are published
  // One in each group that has keys; empty until a cluster is known.
  std::vector<Place> all_places() const;
  // Tells apart the groups of two places; null: not known yet.
  const Group* find_group(Place place) const { return group_of(place); }
  // The group's number stays, and tells how often it has got a new primary.
  std::pair<std::size_t, unsigned> group_at(Place place) const;
  std::optional<Address> primary_at(Place place) const;
  bool is_primary(const Address& address) const;  // of any group
  bool is_cluster() const { return deployment_.is_cluster; }
  bool has_one_group() const { return !deployment_.has_slots() && groups_.size() == 1; }
  // One server, that nothing can replace.
  bool is_plain() const { return has_one_group() && !groups_[0]->has_alternatives; }
  bool is_idle() const { return count_live() == 0; }
  // Adds what it has counted, for each of the origins in their order; for a cluster, once.
  void add_traffic(std::span<Traffic> sums) const;
  // Grows when a command has to be repeated, or when a place gets another server. Commands that
  // are started then may run before those that are under way.
  std::uint64_t detours() const { return detours_; }
  Instant now() const { return loop_.now(); }
  std::uint64_t draw() { return rng_.next(); }  // a number by chance
  const Deployment& deployment() const { return deployment_; }

  // For commands that need one connection for themselves: WATCH and what follows.
  SessionId open_session(Place place);
  // `is_clean`: the connection is as it was, and may serve others.
  void close_session(SessionId session, bool is_clean);

  // The connection on which the only command under way waits for its reply; null when there are
  // others, or something else has to be done meanwhile.
  Stream* only_awaited() const;

 private:
  struct Session {
    Place place;
    Server* server = nullptr;
    Link* link = nullptr;
    bool is_broken = false;
  };
  using Lost = std::vector<Link::Lost>;

  // ---- The life of a command (router.cc).
  std::size_t count_live() const { return requests_.size() - spare_.size(); }
  void follow_writes(Command& command);
  Ticket start_at(Server* only, Command&& command, Answer& answer);
  void dispatch(Request& request);
  void dispatch_in_session(Request& request);
  Server* find_server(Request& request);
  void hand_over(Request& request, Server& server, Link* link);
  void park(Request& request, Duration pause);
  bool has_parked_before(const Request& request) const;
  bool is_behind_detour(const Request& request, Server& server) const;
  void decide(Request& request, Error error, bool may_have_run);
  void release(Request& request);
  void end(Request& request, const Failure& failure);
  void on_replies(Request& request, Bytes replies) override;
  bool has_missed_write(const Request& request, const Server& from) const;
  bool react(Request& request, Server& from, Bytes error);
  bool redirect(Request& request, const Server& from, Bytes error);
  void on_lost(Server& server, Link& link, Lost lost, const Error& cause) override;
  void on_push(const resp::Value& value) override;
  void on_gone() override {
    if (tracker_ != nullptr) tracker_->on_forgotten();
  }
  void settle(Link::Lost lost, const Error& cause);
  void resume_parked();
  void run_parked();
  void wake_at(Instant when);
  void watch_deadline(Instant deadline);
  void expire();
  bool give_up(Request& request);
  void forget_retired(Server& server);
  void ask(Server& server, const std::vector<Words>& commands, OnAnswers on_answers) override;
  void ask(Server& server, const std::vector<Words>& commands, Duration timeout,
           OnAnswers on_answers);

  // ---- Rings, and what is counted (router_ring.cc).
  Place place_in_ring(Bytes key) const;
  bool is_ejected(Place place) const {
    return ejections_.is_any() && ejections_.is_ejected()[place];
  }
  Traffic& traffic_of(const Request& request) {
    return traffic_[request.command.place < traffic_.size() ? request.command.place : 0];
  }
  Traffic* traffic_of(const Server& server);  // null: of a Sentinel
  void note_loss(const Server& server, const Link& link, const Error& cause);
  void note_failure(const Server& server);
  void wait_for_test();
  void test_ejected();

  // ---- Slots that a SlotMap gives to groups (router_slots.cc).
  bool must_wait(Request& request, const Server* server);
  bool is_too_late(const Request& request, const Server& from) const;
  void ask_for_map();
  void ask_for_map_at(Instant when);
  void on_map_version(Server& server, Instant asked, const std::vector<resp::Value>& answers);
  void change_map(Bytes text);
  bool has_left_old_map() const;

  // ---- Groups (router_groups.cc).
  void make_group(const Origin& origin);
  Group& add_group();
  Server& server_at(const Address& address);
  Group* group_of(Place place) const;
  Server* choose(const Request& request);
  Server* choose_replica(const Group& group, const Command& command);
  bool may_wait(const Request& request, const Server* server) const;
  void on_reachable(Server& server) override;
  void end_if_all_refuse(const Server& last);
  void end_waiting(const Server& from, const std::string& reason);
  void doubt(Group& group);
  void tick_at(Instant when);
  void tick();
  void ask_roles(Group& group);
  void on_role(Group& group, Server& server, Instant asked, const resp::Value& role);
  void on_verdict(Group& group, const std::optional<Sentinels::Verdict>& verdict);
  void confirm(Group& group, Server& server, std::uint64_t epoch);
  void set_primary(Group& group, Server& server);
  void set_replicas(Group& group, const std::vector<Address>& addresses);
  // `primaries`: all that a node of the cluster has named, if one was asked.
  Group& group_led_by(Server& server, const std::set<const Server*>& primaries);
  void refresh();
  void look_for_dead_connections();
  bool on_slots(const Server& from, const resp::Value& slots);

  Loop& loop_;
  const Deployment deployment_;
  Rng rng_;
  Tracker* tracker_ = nullptr;
  std::map<std::string, std::unique_ptr<Server>> servers_;  // by address
  std::vector<std::unique_ptr<Group>> groups_;
  std::vector<Group*> slots_;           // null: not known
  std::unique_ptr<SlotLeases> leases_;  // null: there is no SlotMap
  std::vector<Server*> seeds_;

  std::deque<Request> requests_;
  std::vector<Request*> spare_;  // of these, those that are not under way
  Request* newest_ = nullptr;
  std::uint64_t last_number_ = 0;
  std::size_t writes_ = 0;  // under way, if it finds its own
  Instant written_at_{};    // the last of them had ended before this moment
  std::vector<Request*> parked_;
  std::vector<const Request*> on_detour_;  // sent again, and not ended
  std::vector<Server*> dirty_;
  std::map<SessionId, Session> sessions_;
  std::uint64_t last_session_ = 0;
  std::vector<std::pair<Server*, Instant>> replaced_;  // their silent links end then
  std::vector<Traffic> traffic_;
  Ejections ejections_;
  TimerId wake_ = TimerId::none, deadline_ = TimerId::none, tick_ = TimerId::none;
  TimerId test_ = TimerId::none, map_timer_ = TimerId::none;  // of ejected servers; of a SlotMap
  Instant wake_time_ = Instant::max(), deadline_time_ = Instant::max(), tick_time_ = Instant::max();
  std::uint64_t detours_ = 0;
  Instant last_parked_until_{};
  Instant next_refresh_{}, last_map_{};
  bool is_refreshing_ = false;
};

}  // namespace banyan::client
