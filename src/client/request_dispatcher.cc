#include "client/request_dispatcher.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "client/question.h"
#include "resp/request_writer.h"

namespace banyan::client {
namespace {

constexpr Duration kDetourPause = 1ms, kLeasePause = 5ms;
constexpr unsigned kIsolatedMax = 16;
constexpr Duration kUnblockTimeout = 1s;

std::int64_t ms(Duration length) { return length / 1ms; }

bool can_take(const Server& server, const Request& request) {
  if (server.is_silent && request.only == nullptr) return false;
  // A server that accepts no further connection may still serve the shared one.
  return !server.is_backing_off() || (server.is_reachable() && !request.command.blocks &&
                                      request.command.session == SessionId::none);
}

// Returns the error reply that may require a retry elsewhere, or an empty string.
Bytes refusal_of(const Command& command, Bytes replies) {
  if (!command.is_transaction) {
    if (replies[0] != '-') [[likely]]
      return {};
    if (command.replies == 1) return replies;
    return command.has_questions ? replies.substr(0, replies.find('\n') + 1) : Bytes();
  }
  while (replies.starts_with('+')) replies.remove_prefix(replies.find('\n') + 1);
  return replies.starts_with('-') ? replies.substr(0, replies.find('\n') + 1) : Bytes();
}

}  // namespace

RequestDispatcher::RequestDispatcher(const World& world)
    : loop_(world.loop),
      deployment_(world.deployment),
      rng_(world.rng),
      tracker_(world.tracker),
      events_(world.events),
      servers_(world.servers),
      discovery_(world.discovery),
      traffic_(world.traffic),
      ring_(world.ring),
      sessions_(world.sessions),
      requests_(world.requests),
      detours_(world.detours),
      choice_(loop_, deployment_, rng_, world.groups, discovery_),
      parked_(loop_, detours_, [this] { run_parked(); }),
      deadline_(loop_, [this] { expire(); }) {}

std::string RequestDispatcher::name_of(const Server& server) {
  return server.address().to_string();
}

RequestDispatcher::~RequestDispatcher() {
  for (const Request& request : requests_.all())
    if (request.only != nullptr) delete static_cast<Question*>(request.answer);
}

// ---- The start of a request.

RequestTicket RequestDispatcher::start(Command&& command, Answer& answer) {
  if (deployment_.finds_own_writes) own_writes_.on_start(command);
  if (command.may_write && !command.is_readonly) write_began_ = loop_.now();
  return start_at(nullptr, std::move(command), answer);
}

RequestTicket RequestDispatcher::start_after(Duration pause, Command&& command, Answer& answer) {
  CHECK(command.is_readonly && command.session == SessionId::none);
  Request& request = admit(nullptr, std::move(command), answer);
  parked_.park(request, pause);
  return {&request, request.number};
}

void RequestDispatcher::ask(Duration timeout, Server& server, const std::vector<Words>& commands,
                            Asker::OnAnswers on_answers, bool has_own_link) {
  ++questions_;
  Command command{.replies = static_cast<std::uint32_t>(commands.size()),
                  .is_readonly = true,
                  .blocks = has_own_link,
                  .timeout = timeout};
  for (const Words& words : commands)
    resp::append_command(command.bytes, std::vector<Bytes>(words.begin(), words.end()));
  auto question = std::make_unique<Question>(commands.size(), std::move(on_answers));
  start_at(&server, std::move(command), *question.release());
  servers_.flush();
}

[[gnu::always_inline]] inline Request& RequestDispatcher::admit(Server* only, Command&& command,
                                                                Answer& answer) {
  Request& request = requests_.acquire(*this, std::move(command), answer);
  request.only = only;
  request.spans_sites = false;
  request.deadline = loop_.now() + request.command.timeout;
  deadline_.ring_by(request.deadline);
  return request;
}

RequestTicket RequestDispatcher::start_at(Server* only, Command&& command, Answer& answer) {
  Request& request = admit(only, std::move(command), answer);
  dispatch(request);
  return {&request, request.number};
}

// ---- Sending requests.

// Sends or parks the request. It calls no Answer: a failure is reported on a later turn.
void RequestDispatcher::dispatch(Request& request) {
  DCHECK(request.link == nullptr && !request.is_parked);
  if (request.command.session != SessionId::none) return dispatch_in_session(request);
  if (request.command.is_resumable && request.is_delayed() &&
      !request.answer->renew(request.command.bytes)) [[unlikely]]
    return parked_.reject(request, Error(Errc::timed_out, request.delay().last_error));
  if (parked_.would_overtake(request)) return parked_.park(request, 0us);
  if (discovery_.homes() != nullptr && !discovery_.homes()->route(request, parked_)) return;
  Server* const server = find_server(request);
  if (server == nullptr) return;
  if (request.is_delayed() && request.delay().losses > 0) [[unlikely]] {
    if (server != request.server) request.delay().losses = 0;
    // Order across links is kept only for a sender, and a server tracks keys per link.
    else if (request.command.sender != 0 && !request.command.blocks && deployment_.tracking.empty())
      return dispatch_after_loss(request, *server);
  }
  if (detours_.would_overtake(request, server->shared_link()))
    return parked_.park(request, kDetourPause);
  if (request.command.blocks) return hand_over_alone(request, *server);
  hand_over(request, *server, nullptr);
}

void RequestDispatcher::dispatch_after_loss(Request& request, Server& server) {
  const bool is_alone = request.delay().losses > 1;
  if (detours_.would_overtake(request, is_alone ? nullptr : server.side_link()) ||
      (is_alone && isolated_ == kIsolatedMax))
    return parked_.park(request, kDetourPause);
  if (is_alone) return hand_over_alone(request, server);
  hand_over(request, server, &server.open_side_link());
}

void RequestDispatcher::hand_over_alone(Request& request, Server& server) {
  request.has_lease = true;
  if (!request.command.blocks) ++isolated_;
  // A port forwarder, such as a container's, accepts connections even while its server is down.
  // When they close, that must not count as a loss for a command that waits for the server.
  Link& link = server.lease(request.command.is_resumable && request.is_delayed());
  hand_over(request, server, &link);
  link.flush();
}

void RequestDispatcher::end_lease(Request& request) {
  if (std::exchange(request.has_lease, false) && !request.command.blocks) --isolated_;
}

void RequestDispatcher::dispatch_in_session(Request& request) {
  const DedicatedSessions::Session& session = sessions_.get(request.command.session);
  request.command.blocks = false;  // it has its own connection already
  if (session.is_broken)
    return parked_.reject(request, Error(Errc::closed, "the connection of this session has ended"));
  if (session.link == nullptr) {
    request.command.place = session.place;
    if (discovery_.homes() != nullptr && !discovery_.homes()->route(request, parked_)) return;
    Server* const server = find_server(request);
    if (server == nullptr) return;
    sessions_.connect(request.command.session, *server);
  } else if (HomeFollower* const homes = discovery_.homes()) {
    if (!homes->route_to(*session.server, request, parked_)) return;
  }
  if (session.server->is_silent) return parked_.park(request, kFirstPause);
  hand_over(request, *session.server, session.link);
  session.link->flush();
}

// If no server can take the request at present, parks it and returns null.
Server* RequestDispatcher::find_server(Request& request) {
  Server* const server = choice_.choose(request);
  if (SlotMapFollower* const slot_map = discovery_.slot_map()) {
    if (std::optional<std::string> obstacle = slot_map->find_obstacle(request, server)) {
      request.delay().last_error = *std::move(obstacle);
      parked_.park(request, kLeasePause);
      return nullptr;
    }
  }
  if (server != nullptr && can_take(*server, request)) return server;
  if (server != nullptr)
    request.delay().last_error =
        name_of(*server) + ": " +
        (server->is_silent ? "it does not answer PING" : server->last_error());
  else if (request.command.from == ReadFrom::only_replica)
    request.delay().last_error = "no replica is both reachable and sufficiently up to date";
  if (choice_.may_wait(request, server))
    parked_.park(request, kFirstPause);
  else
    parked_.reject(request, Error(Errc::closed, request.delay().last_error));
  return nullptr;
}

// A null `link` stands for the shared connection of the server.
void RequestDispatcher::hand_over(Request& request, Server& server, Link* link) {
  DCHECK(request.only == nullptr || request.only == &server);
  // A rejected request is reported as one that has not run.
  DCHECK(!std::as_const(request).delay().rejection);
  request.server = &server;
  request.reads_replica = request.command.from != ReadFrom::primary && deployment_.is_cluster &&
                          server.group != nullptr && server.group->primary != &server;
  const SlotMapFollower* const slot_map = discovery_.slot_map();
  request.checks_map = slot_map != nullptr && slot_map->prepare_check(request, server);
  if (request.only == nullptr) traffic_.count_request(request);
  detours_.on_send(request);
  if (request.spans_sites) detours_.include(request);  // later commands to any site wait for it
  if (link != nullptr)
    link->send(request);
  else
    server.send(request);
  servers_.mark_dirty(server);
}

void RequestDispatcher::run_parked() {
  parked_.take_due([this](Request& request) {
    if (request.answer == nullptr)
      release(request);
    else if (!request.delay().held_reply.empty())
      pass_on(request, std::string(request.delay().held_reply));
    else if (request.delay().rejection)
      end(request, Failure(*request.delay().rejection));
    else
      dispatch(request);
  });
  servers_.flush();
}

void RequestDispatcher::reject_parked(const Server& from, const std::string& reason) {
  parked_.reject_waiting(Error(Errc::custom, name_of(from) + ": " + reason));
}

// ---- Handling replies.

void RequestDispatcher::on_replies(Request& request, Bytes replies) {
  DCHECK(request.number != 0 && request.link != nullptr && !request.is_parked);
  Server& server = *request.server;
  Link* const link = std::exchange(request.link, nullptr);
  const std::uint64_t map_version = request.checks_map ? take_map_version(request, replies) : 0;
  if (request.only == nullptr) {
    const std::size_t origin = traffic_.origin_of(request);
    traffic_.count_response(origin, replies);
    ring_.on_reply(origin);
  }
  if (server.is_silent) [[unlikely]] {
    server.is_silent = false;
    parked_.resume();
  }
  if (!server.has_answered) [[unlikely]]
    events_.report_first_replies(server, replies);
  if (request.answer == nullptr) return release(request);  // it was given up
  DCHECK(link->live > 0);
  --link->live;
  const bool is_untracked = request.command.caching == Caching::yes && request.target != nullptr;
  request.target = nullptr;
  if (request.command.runs_script && replies.starts_with("-NOSCRIPT")) link->forget_scripts();
  if (request.command.has_cursor) [[unlikely]]
    request.answer->note_process(link->run_id().empty() ? Bytes(name_of(server)) : link->run_id());
  if (request.has_lease) {
    end_lease(request);
    server.give_back(*link, true);
  } else if (link->live == 0 && link != server.shared_link()) {
    close_retired(server);
  }
  const SlotMapFollower* const slot_map = discovery_.slot_map();
  if (slot_map != nullptr && slot_map->is_too_late(request, server, map_version)) {
    if (request.command.is_readonly) return parked_.park(request, 0us);
    const std::string text =
        ": the reply arrived too late, and the slot may have moved to another group";
    return end(request, {Error(Errc::closed, name_of(server) + text), true});
  }
  const Bytes refusal = refusal_of(request.command, replies);
  if (!refusal.empty() && on_error(request, server, refusal)) return;
  if (request.command.as_of == Instant::max() && choice_.has_missed_write(request, server))
      [[unlikely]]
    return parked_.park(request, 0us);
  pass_on(request, replies);
  if (is_untracked) tracker_.forget_all();
}

void RequestDispatcher::pass_on(Request& request, Bytes replies) {
  if (request.spans_sites && discovery_.homes()->holds_reply(request, replies, parked_)) return;
  Answer& answer = *request.answer;
  release(request);
  answer.on_reply(replies);
}

Stream* RequestDispatcher::only_awaited() const {
  if (requests_.count_live() != 1 || !parked_.empty() || discovery_.has_replaced()) return nullptr;
  const Request& request = *requests_.newest();
  return request.number != 0 && request.link != nullptr && request.link->is_open()
             ? request.link->stream()
             : nullptr;
}

// ---- The end of a request.

void RequestDispatcher::cancel(RequestTicket ticket) {
  if (ticket.is_awaited()) give_up(*ticket.request);
}

// This sends CLIENT UNBLOCK, since closing the connection could lose an element just popped.
void RequestDispatcher::interrupt(RequestTicket ticket) {
  if (!ticket.is_awaited()) return;
  const Request& request = *ticket.request;
  CHECK(request.command.is_resumable);
  if (request.link == nullptr || request.link->client_id() == 0) return;
  ask(kUnblockTimeout, *request.server,
      {{"CLIENT", "UNBLOCK", std::to_string(request.link->client_id()), "ERROR"}}, [](auto&&) {});
}

void RequestDispatcher::expire() {
  const Instant now = loop_.now();
  std::vector<RequestTicket> due;
  Instant next = Instant::max();
  for (Request& request : requests_.all()) {
    if (request.answer == nullptr) continue;  // given up, or not under way
    if (request.deadline <= now)
      due.push_back({&request, request.number});
    else
      next = std::min(next, request.deadline);
  }
  deadline_.ring_by(next);
  std::ranges::sort(due, {}, &RequestTicket::number);
  for (const RequestTicket& ticket : due) {
    if (!ticket.is_awaited()) continue;  // an earlier Answer has ended it
    Request& request = *ticket.request;
    Answer& answer = *request.answer;
    const std::int64_t time = ms(request.command.timeout);
    const std::string server = request.server == nullptr ? "" : name_of(*request.server);
    const std::string& last_error = request.delay().last_error;
    const std::string reason = last_error.empty() ? "" : "; " + last_error;
    if (request.link != nullptr && request.only == nullptr) {
      traffic_.count_timeout(request);
      ring_.on_failure(*request.server);
    }
    const bool may_have_run_before = request.delay().may_have_run;
    const bool was_sent = give_up(request), may_have_run = was_sent || may_have_run_before;
    const std::string text =
        may_have_run ? fmt::format("no reply from {} in {} ms; the command may have run{}", server,
                                   time, was_sent ? "" : reason)
                     : fmt::format("no server could take the command in {} ms{}", time, reason);
    answer.on_failure({Error(Errc::timed_out, text), may_have_run});
  }
}

// Returns whether the request may have run. If so, a shared link keeps it to discard the reply.
bool RequestDispatcher::give_up(Request& request) {
  request.answer = nullptr;
  if (request.link == nullptr) return false;  // run_parked() will release it
  Server& server = *request.server;
  Link& link = *request.link;
  DCHECK(link.live > 0 && !request.is_parked);
  const bool was_sent = !link.withdraw(request);
  if (was_sent) --link.live;
  const bool had_lease = request.has_lease;
  end_lease(request);
  if (had_lease) {
    (void)link.take_requests();     // it has only this request
    server.give_back(link, false);  // closes the link, so that the server stops the command
  }
  if (had_lease || !was_sent) {
    release(request);
  } else {
    if (server.retire_if_silent(link)) {
      detours_.add();
      protect_order(server);
      events_.report(ServerEvent::Kind::lost, server, "it does not answer");
    }
    close_retired(server);
  }
  return was_sent;
}

void RequestDispatcher::protect_order(const Server& server) {
  for (Request& request : requests_.all())
    if (request.link != nullptr && request.server == &server) detours_.include(request);
}

void RequestDispatcher::close_retired(Server& server) {
  for (const Link::Lost& each : server.close_unused_retired()) {
    DCHECK(each.request->answer == nullptr);  // Its Answer would never be called.
    release(*each.request);
  }
}

void RequestDispatcher::close_session(SessionId id, bool is_clean) {
  const std::optional<DedicatedSessions::Session> session = sessions_.remove(id);
  if (!session || session->link == nullptr) return;
  for (const Link::Lost& lost : session->link->take_requests()) {
    release(*lost.request);
    is_clean = false;  // a reply is still to come
  }
  session->server->give_back(*session->link, is_clean);
}

void RequestDispatcher::end(Request& request, Failure failure) {
  failure.may_have_run |= request.delay().may_have_run;
  Answer* const answer = request.answer;
  if (!failure.may_have_run) traffic_.count_unsent(request);
  release(request);
  if (answer != nullptr) answer->on_failure(failure);
}

void RequestDispatcher::release(Request& request) {
  if (deployment_.finds_own_writes && request.only == nullptr)
    own_writes_.on_end(request.command, loop_);
  DCHECK(!request.has_lease);
  if (request.only != nullptr) --questions_;
  detours_.on_release(request);
  requests_.release(request);
}

}  // namespace banyan::client
