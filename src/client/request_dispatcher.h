// RequestDispatcher: manages each request of a Router from its start to its end. It sends the
// request, parks it while no server can accept it, retries it after a refusal or a lost connection,
// and fails it at its deadline.
//
// Vocabulary   A request is *given up* when it is cancelled or times out. If it has been sent over
//              a shared connection, it stays live until its reply has been discarded.
// Invariants   Between turns of the loop, a live request is either parked or held by one
//              connection. Its Answer is called once, or not at all if it is cancelled. A request
//              that may have run is retried only if it is read-only or resumable, or if the
//              deployment allows it. A server may close a connection because of one request, so a
//              request is retried over the side link first, then on a connection of its own, and
//              then not at all. Once an attempt may have run, the refusal of a later attempt is
//              never passed on as the reply; the request fails as one that may have run.
// Threads      Only the event loop's thread.
// Failure      Answer::on_failure().
// Callbacks    Of the public methods, only settle() calls an Answer. An Answer may start and cancel
//              other requests.
#pragma once

#include <string>
#include <vector>

#include "base/rng.h"
#include "client/alarm.h"
#include "client/dedicated_sessions.h"
#include "client/detours.h"
#include "client/discovery.h"
#include "client/group_ring.h"
#include "client/own_writes.h"
#include "client/parked_requests.h"
#include "client/request_pool.h"
#include "client/server_choice.h"
#include "client/tracker.h"
#include "client/traffic_counter.h"

namespace banyan::client {

class RequestDispatcher final : private RequestOwner {
 public:
  // The arguments of the constructor. They must outlive the dispatcher.
  struct World {
    Loop& loop;
    const Deployment& deployment;
    Rng& rng;
    const TrackerFeed& tracker;
    const ServerEvents& events;
    ServerSet& servers;
    const GroupTable& groups;
    Discovery& discovery;
    TrafficCounter& traffic;
    GroupRing& ring;
    DedicatedSessions& sessions;
    RequestPool& requests;
    Detours& detours;
  };

  explicit RequestDispatcher(const World& world);
  // Does not call the Answers of the requests that are still under way.
  ~RequestDispatcher();
  RequestDispatcher(const RequestDispatcher&) = delete;
  RequestDispatcher& operator=(const RequestDispatcher&) = delete;

  // These implement the Router's methods of the same names.
  RequestTicket start_after(Duration pause, Command&& command, Answer& answer);
  RequestTicket start(Command&& command, Answer& answer);
  void cancel(RequestTicket ticket);
  void interrupt(RequestTicket ticket);
  bool is_idle() const { return requests_.count_live() == questions_; }
  void close_session(SessionId id, bool is_clean);
  Stream* only_awaited() const;
  Instant write_began() const { return write_began_; }
  // Starts a question; see Asker.
  void ask(Duration timeout, Server& server, const std::vector<Words>& commands,
           Asker::OnAnswers on_answers, bool has_own_link = false);

  // Repeats or fails a request whose connection has ended.
  void settle(Link::Lost lost, const Error& cause);
  // Tries all parked requests again on the next turn of the loop.
  void resume_parked() { parked_.resume(); }
  // Fails all parked requests on the next turn of the loop, with an error that `from` has given.
  void reject_parked(const Server& from, const std::string& reason);
  // Called when `server` has been replaced or gets a new connection, so that new requests no longer
  // queue after its outstanding ones. Makes requests of the same sender and place wait for those.
  void protect_order(const Server& server);
  // Closes the retired connections of `server` that have only given-up requests left.
  void close_retired(Server& server);

 private:
  static constexpr Duration kFirstPause = 10ms;
  static std::string name_of(const Server& server);

  inline Request& admit(Server* only, Command&& command, Answer& answer);
  RequestTicket start_at(Server* only, Command&& command, Answer& answer);
  void dispatch(Request& request);
  void dispatch_after_loss(Request& request, Server& server);
  void dispatch_in_session(Request& request);
  Server* find_server(Request& request);
  void hand_over(Request& request, Server& server, Link* link);
  void hand_over_alone(Request& request, Server& server);
  void end_lease(Request& request);
  void run_parked();

  void on_replies(Request& request, Bytes replies) override;
  void pass_on(Request& request, Bytes replies);
  // These three, and settle(), are in request_retry.cc.
  bool on_error(Request& request, Server& from, Bytes reply);
  bool retry(Request& request, Server& from, Bytes error);
  bool redirect(Request& request, const Server& from, Bytes error);

  void expire();
  bool give_up(Request& request);
  void end(Request& request, Failure failure);
  void release(Request& request);

  Loop& loop_;
  const Deployment& deployment_;
  Rng& rng_;
  const TrackerFeed& tracker_;
  const ServerEvents& events_;
  ServerSet& servers_;
  Discovery& discovery_;
  TrafficCounter& traffic_;
  GroupRing& ring_;
  DedicatedSessions& sessions_;
  RequestPool& requests_;
  Detours& detours_;

  ServerChoice choice_;
  OwnWrites own_writes_;
  Instant write_began_{};
  std::size_t questions_ = 0;  // the number of live questions
  std::size_t isolated_ = 0;   // requests that have a leased link although they do not block
  ParkedRequests parked_;
  // Most commands have the same timeout, so this alarm is set only about once per timeout period.
  Alarm deadline_;
};

}  // namespace banyan::client
