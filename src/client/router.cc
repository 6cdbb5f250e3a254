#include "client/router.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/check.h"
#include "client/refusal.h"
#include "resp/request_writer.h"

namespace banyan::client {
namespace {

constexpr Duration kFirstPause = 10ms, kLongestPause = 200ms;
constexpr Duration kQuestionTime = 500ms, kDetourPause = 1ms;
constexpr unsigned kRedirectionsAtOnce = 5;
constexpr std::size_t kKeptBytes = 1024;  // of a command that has ended, for the next one

std::int64_t ms(Duration length) { return length / 1ms; }

std::string name_of(const Server& server) { return server.address().to_string(); }

// Asks on behalf of the Router itself.
class Question final : public Answer {
 public:
  Question(std::size_t replies, Asker::OnAnswers on_answers)
      : replies_(replies), on_answers_(std::move(on_answers)) {}

  void on_reply(Bytes replies) override {
    const std::unique_ptr<Question> self(this);
    std::vector<resp::Value> values;
    if (const Result<> parsed = resp::ReplyParser().feed(replies, values); !parsed)
      return on_answers_(std::unexpected(parsed.error()));
    CHECK(values.size() == replies_);
    on_answers_(std::move(values));
  }
  void on_failure(const Failure& failure) override {
    const std::unique_ptr<Question> self(this);
    on_answers_(std::unexpected(failure.error));
  }

 private:
  const std::size_t replies_;
  Asker::OnAnswers on_answers_;
};

// The error for which a command may have to go elsewhere; empty: there is none.
Bytes refusal_of(const Command& command, Bytes replies) {
  if (!command.is_transaction) return replies[0] == '-' && command.replies == 1 ? replies : Bytes();
  while (replies.starts_with('+')) replies.remove_prefix(replies.find('\n') + 1);
  return replies.starts_with('-') ? replies.substr(0, replies.find('\n') + 1) : Bytes();
}

}  // namespace

Router::~Router() {
  for (const TimerId timer : {wake_, deadline_, tick_, test_, map_timer_}) loop_.cancel(timer);
  for (const Request& request : requests_)
    if (request.only != nullptr) delete static_cast<Question*>(request.answer);
}

Router::Ticket Router::start(Command command, Answer& answer) {
  if (deployment_.finds_own_writes) follow_writes(command);
  return start_at(nullptr, std::move(command), answer);
}

void Router::follow_writes(Command& command) {
  if (command.is_readonly)
    command.as_of = std::max(command.as_of, writes_ > 0 ? Instant::max() : written_at_);
  else
    ++writes_;
}

Router::Ticket Router::start_at(Server* only, Command&& command, Answer& answer) {
  if (spare_.empty()) spare_.push_back(&requests_.emplace_back(static_cast<RequestOwner&>(*this)));
  Request& request = *spare_.back();
  spare_.pop_back();
  if (!spare_.empty()) fetch_lines(spare_.back(), 3);  // for the next command
  newest_ = &request;
  request.command = std::move(command);
  request.answer = &answer;
  request.used_next = &answer;
  request.number = ++last_number_;
  request.only = only;
  request.deadline = loop_.now() + request.command.timeout;
  watch_deadline(request.deadline);
  dispatch(request);
  return {&request, request.number};
}

void Router::cancel(Ticket ticket) {
  if (ticket.request == nullptr || ticket.request->number != ticket.number ||
      ticket.request->answer == nullptr)
    return;
  give_up(*ticket.request);
}

void Router::flush() {
  for (std::size_t i = 0; i < dirty_.size(); ++i) dirty_[i]->flush();
  dirty_.clear();
}

void Router::release(Request& request) {
  CHECK(request.number != 0);
  if (deployment_.finds_own_writes && request.only == nullptr && !request.command.is_readonly) {
    --writes_;
    written_at_ = loop_.now() + 1us;
  }
  request.number = 0;
  if (request.command.bytes.capacity() > kKeptBytes) std::string().swap(request.command.bytes);
  request.was_sent_before = false;
  if (std::exchange(request.is_on_detour, false)) std::erase(on_detour_, &request);
  request.answer = nullptr;
  request.only = request.target = request.server = nullptr;
  request.link = nullptr;
  request.forget_delay();
  spare_.push_back(&request);
}

void Router::end(Request& request, const Failure& failure) {
  Answer* const answer = request.answer;
  if (!failure.may_have_run) ++traffic_of(request).unsent;
  release(request);
  if (answer != nullptr) answer->on_failure(failure);
}

// ---- Towards a server.

// Calls no Answer: what cannot go on is told on a later turn.
void Router::dispatch(Request& request) {
  if (request.command.session != SessionId::none) return dispatch_in_session(request);
  if (!parked_.empty() && request.command.sender != 0 && has_parked_before(request))
    return park(request, 0us);
  Server* const server = find_server(request);
  if (server == nullptr) return;
  if (!on_detour_.empty() && is_behind_detour(request, *server)) return park(request, kDetourPause);
  hand_over(request, *server, request.command.blocks ? &server->lease() : nullptr);
}

// Null: there is none now, and the request is parked.
Server* Router::find_server(Request& request) {
  Server* const server = choose(request);
  if (leases_ != nullptr && must_wait(request, server)) return nullptr;
  if (server != nullptr && !server->is_resting()) return server;
  if (server != nullptr)
    request.delay().last_error = name_of(*server) + ": " + server->last_error();
  else if (request.command.from == ReadFrom::only_replica)
    request.delay().last_error = "no replica is reachable, and current enough";
  if (may_wait(request, server))
    park(request, kFirstPause);
  else
    decide(request, Error(Errc::closed, request.delay().last_error), false);
  return nullptr;
}

void Router::dispatch_in_session(Request& request) {
  const auto found = sessions_.find(request.command.session);
  CHECK(found != sessions_.end());
  Session& session = found->second;
  request.command.blocks = false;  // it has its own connection already
  if (session.is_broken)
    return decide(request, Error(Errc::closed, "the connection of this session has ended"), false);
  if (session.link == nullptr) {
    request.command.place = session.place;
    session.server = find_server(request);
    if (session.server == nullptr) return;
    session.link = &session.server->lease();
  }
  hand_over(request, *session.server, session.link);
}

void Router::hand_over(Request& request, Server& server, Link* link) {
  request.server = &server;
  request.reads_replica = request.command.from != ReadFrom::primary && deployment_.is_cluster &&
                          server.group != nullptr && server.group->primary != &server;
  if (request.only == nullptr) {
    Traffic& traffic = traffic_of(request);
    ++traffic.requests;
    traffic.request_bytes += std::ssize(request.command.bytes);
    traffic.fragments += request.command.is_part ? 1 : 0;
  }
  if (std::exchange(request.was_sent_before, true) && !std::exchange(request.is_on_detour, true))
    on_detour_.push_back(&request);
  if (link != nullptr)
    link->send(request);
  else
    server.send(request);
  if (!std::exchange(server.is_dirty, true)) dirty_.push_back(&server);
}

// Of the same sender, and for the same place.
bool Router::has_parked_before(const Request& request) const {
  return std::ranges::any_of(parked_, [&](const Request* other) {
    return other->command.sender == request.command.sender && other->number < request.number &&
           other->command.place == request.command.place && other->answer != nullptr &&
           !other->delay().verdict;
  });
}

// An earlier one of the same sender and place is on its way by another connection, and may come
// here later: nodes hear at different times where a slot is.
bool Router::is_behind_detour(const Request& request, Server& server) const {
  return request.command.sender != 0 && std::ranges::any_of(on_detour_, [&](const Request* other) {
           return other->command.sender == request.command.sender &&
                  other->number < request.number && other->command.place == request.command.place &&
                  other->answer != nullptr && other->link != server.shared_link();
         });
}

// What is parked goes on in its order.
void Router::park(Request& request, Duration pause) {
  Request::Delay& delay = request.delay();
  delay.not_before = loop_.now() + pause;
  if (!delay.verdict) {
    ++detours_;
    delay.not_before = last_parked_until_ = std::max(delay.not_before, last_parked_until_);
  }
  if (!std::exchange(request.is_parked, true)) parked_.push_back(&request);
  wake_at(delay.not_before);
}

void Router::decide(Request& request, Error error, bool may_have_run) {
  request.delay().verdict = Failure{std::move(error), may_have_run};
  park(request, 0us);
}

void Router::wake_at(Instant when) {
  if (when >= wake_time_) return;
  loop_.cancel(wake_);
  wake_time_ = when;
  wake_ = loop_.call_at(when, [this] { run_parked(); });
}

// What they wait for has come.
void Router::resume_parked() {
  last_parked_until_ = {};
  for (Request* request : parked_) request->delay().not_before = {};
  if (!parked_.empty()) wake_at(loop_.now());
}

void Router::run_parked() {
  wake_time_ = Instant::max();
  std::vector<Request*> parked;
  parked.swap(parked_);
  // They may have been refused in another order.
  std::ranges::sort(parked, {}, &Request::number);
  const Instant now = loop_.now();
  for (Request* request : parked) {
    if (request->answer != nullptr && request->delay().not_before > now) {
      parked_.push_back(request);
      wake_at(request->delay().not_before);
      continue;
    }
    request->is_parked = false;
    if (request->answer == nullptr)
      release(*request);
    else if (request->delay().verdict)
      end(*request, Failure(*request->delay().verdict));
    else
      dispatch(*request);
  }
  flush();
}

// ---- From a server.

void Router::on_replies(Request& request, Bytes replies) {
  Server& server = *request.server;
  Link* const link = std::exchange(request.link, nullptr);
  if (request.only == nullptr) {
    Traffic& traffic = traffic_of(request);
    ++traffic.responses;
    traffic.response_bytes += std::ssize(replies);
    ejections_.on_reply(static_cast<std::size_t>(&traffic - traffic_.data()));
  }
  if (request.answer == nullptr) return release(request);  // it was given up
  --link->live;
  const bool is_untracked = request.command.caching == Caching::yes && request.target != nullptr;
  request.target = nullptr;
  if (request.command.blocks)
    server.give_back(*link, true);
  else if (link->live == 0 && link != server.shared_link())
    forget_retired(server);
  if (leases_ != nullptr && is_too_late(request, server)) {
    if (request.command.is_readonly) return park(request, 0us);
    return end(request, {fail(name_of(server) + ": its reply came too late").error(), true});
  }
  const Bytes refusal = refusal_of(request.command, replies);
  if (!refusal.empty() && react(request, server, refusal)) return;
  if (request.command.as_of == Instant::max() && has_missed_write(request, server)) [[unlikely]]
    return park(request, 0us);
  Answer& answer = *request.answer;
  release(request);
  answer.on_reply(replies);
  if (is_untracked) on_gone();
}

void Router::on_push(const resp::Value& value) {
  if (tracker_ != nullptr && value.items.size() == 2 && value.items[0].text == "invalidate")
    tracker_->on_changed(value);
}

// A server that is no primary any more has refused the write before it.
bool Router::has_missed_write(const Request& request, const Server& from) const {
  if (!request.command.is_readonly || deployment_.is_cluster) return false;
  const Group* const group = group_of(request.command.place);
  return group != nullptr && (group->is_in_doubt || group->primary != &from);
}

// Whether the command goes on.
bool Router::react(Request& request, Server& from, Bytes error) {
  if (request.only != nullptr) return false;
  error = error.substr(1, error.size() - 3);
  if (!is_refusal(error, deployment_.has_slots(), request.command.runs_script)) return false;
  const Bytes code = error.substr(0, error.find(' '));
  if (request.command.session != SessionId::none) {  // it has to begin anew
    if (code == "MOVED") (void)redirect(request, from, error);
    return false;
  }
  if (code == "MOVED" || code == "ASK") {
    if (!redirect(request, from, error)) return false;
    if (++request.delay().redirections <= kRedirectionsAtOnce) {
      dispatch(request);
      flush();
      return true;
    }
  } else if (code == "BEHIND" && (request.command.from == ReadFrom::replica ||
                                  request.command.from == ReadFrom::nearest)) {
    request.command.from = ReadFrom::primary;
    dispatch(request);
    flush();
    return true;
  } else if (code == "READONLY" || code == "BEHIND") {
    if (from.group == nullptr || !from.group->has_alternatives) return false;
    if (request.command.from == ReadFrom::primary) doubt(*from.group);
  }
  Request::Delay& delay = request.delay();
  delay.last_error = name_of(from) + ": " + std::string(error);
  delay.pause = std::min(std::max(kFirstPause, delay.pause * 2), kLongestPause);
  park(request, delay.pause / 2 + Duration(rng_.between(0, delay.pause.count() / 2)));
  return true;
}

// What has run, or will never run, is decided: the others go on.
void Router::settle(Link::Lost lost, const Error& cause) {
  Request& request = *lost.request;
  if (request.answer == nullptr) return release(request);
  request.target = nullptr;
  request.delay().last_error = name_of(*request.server) + ": " + cause.describe();
  const bool is_bound = request.only != nullptr || request.command.session != SessionId::none;
  const bool may_repeat =
      !lost.was_sent || request.command.is_readonly || deployment_.repeats_writes;
  if (cause.code() == Errc::custom || is_bound || !may_repeat)
    return end(request, {Error(cause.code(), request.delay().last_error), lost.was_sent});
  park(request, 0us);
}

void Router::on_lost(Server& server, Link& link, Lost lost, const Error& cause) {
  for (auto& [id, session] : sessions_)
    if (session.link == &link) {
      session.is_broken = true;
      session.link = nullptr;
    }
  Group* const group = server.group;
  // An idle connection may end for reasons of its own, but Sentinels know more.
  if (group != nullptr && group->primary == &server &&
      (!lost.empty() || !link.was_open() || group->sentinels != nullptr))
    doubt(*group);
  note_loss(server, link, cause);
  for (const Link::Lost& each : lost) settle(each, cause);
  if (server.has_refused()) end_if_all_refuse(server);
}

// ---- Deadlines. Most are equally far away: then the timer is set once in that time.

void Router::watch_deadline(Instant deadline) {
  if (deadline >= deadline_time_) return;
  loop_.cancel(deadline_);
  deadline_time_ = deadline;
  deadline_ = loop_.call_at(deadline, [this] { expire(); });
}

void Router::expire() {
  deadline_time_ = Instant::max();
  const Instant now = loop_.now();
  std::vector<Ticket> due;
  Instant next = Instant::max();
  for (Request& request : requests_) {
    if (request.answer == nullptr) continue;  // given up, or not under way
    if (request.deadline <= now)
      due.push_back({&request, request.number});
    else
      next = std::min(next, request.deadline);
  }
  if (next != Instant::max()) watch_deadline(next);
  std::ranges::sort(due, {}, &Ticket::number);
  for (const Ticket& ticket : due) {
    Request& request = *ticket.request;
    if (request.number != ticket.number || request.answer == nullptr) continue;  // by a callback
    Answer& answer = *request.answer;
    const std::int64_t time = ms(request.command.timeout);
    const std::string server = request.server == nullptr ? "" : name_of(*request.server);
    const std::string& last_error = request.delay().last_error;
    const std::string reason = last_error.empty() ? "" : "; " + last_error;
    if (request.link != nullptr && request.only == nullptr) {
      ++traffic_of(request).timeouts;
      note_failure(*request.server);
    }
    const bool may_have_run = give_up(request);
    answer.on_failure(
        {Error(
             Errc::timed_out,
             may_have_run
                 ? fmt::format("no reply from {} in {} ms; the command may have run", server, time)
                 : fmt::format("no server could take the command in {} ms{}", time, reason)),
         may_have_run});
  }
}

// Returns whether it may have run. Then its place on a shared link stays, and swallows the reply.
bool Router::give_up(Request& request) {
  request.answer = nullptr;
  if (request.link == nullptr) return false;  // it is parked, and released there
  Server& server = *request.server;
  Link& link = *request.link;
  const bool was_sent = !link.withdraw(request);
  if (was_sent) --link.live;
  if (request.command.blocks)
    server.give_back(link, false);  // ends it: the server must not serve a client that has gone
  if (request.command.blocks || !was_sent) {
    release(request);
  } else {
    if (server.look_for_silence(link)) ++detours_;
    forget_retired(server);
  }
  return was_sent;
}

void Router::forget_retired(Server& server) {
  for (const Link::Lost& each : server.drop_forgotten()) release(*each.request);
}

void Router::ask(Server& server, const std::vector<Words>& commands, OnAnswers on_answers) {
  ask(server, commands, kQuestionTime, std::move(on_answers));
}

void Router::ask(Server& server, const std::vector<Words>& commands, Duration timeout,
                 OnAnswers on_answers) {
  Command command{.replies = static_cast<std::uint32_t>(commands.size()),
                  .is_readonly = true,
                  .timeout = timeout};
  for (const Words& words : commands)
    resp::append_command(command.bytes, std::vector<Bytes>(words.begin(), words.end()));
  auto question = std::make_unique<Question>(commands.size(), std::move(on_answers));
  start_at(&server, std::move(command), *question.release());
  flush();
}

// ---- Sessions.

SessionId Router::open_session(Place place) {
  const SessionId id{++last_session_};
  sessions_[id] = {.place = place};
  return id;
}

void Router::close_session(SessionId id, bool is_clean) {
  const auto found = sessions_.find(id);
  if (found == sessions_.end()) return;
  const Session session = found->second;
  sessions_.erase(found);
  if (session.link == nullptr) return;
  for (const Link::Lost& lost : session.link->take_requests()) {
    release(*lost.request);
    is_clean = false;  // a reply is still to come
  }
  session.server->give_back(*session.link, is_clean);
}

Stream* Router::only_awaited() const {
  if (count_live() != 1 || !parked_.empty() || !replaced_.empty()) return nullptr;
  const Request& request = *newest_;
  return request.number != 0 && request.link != nullptr && request.link->is_open()
             ? request.link->stream()
             : nullptr;
}

}  // namespace banyan::client
