#include "sim/worlds/sentinel/sentinel_host.h"

#include <algorithm>

#include "base/check.h"
#include "base/number.h"
#include "base/overloaded.h"
#include "protocols/sentinel/conf_lines.h"
#include "sim/kernel/faults.h"
#include "sim/worlds/sentinel/sentinel_data.h"

namespace banyan::sim {

using namespace sentinel;

SentinelHost::SentinelHost(Scheduler& scheduler, Wires& wires, Rng& rng, HostId host,
                           Configuration first, Ear ear)
    : scheduler_(scheduler),
      wires_(wires),
      rng_(rng),
      host_(host),
      ear_(std::move(ear)),
      disk_(std::move(first)) {
  wires.serve(host, *this);
}

void SentinelHost::start() {
  wires_.start(host_);
  core_ = std::make_unique<Sentinel>(disk_, habits.seed, scheduler_.now());
  core_->reserve_epochs(habits.epochs_ahead);
  schedule_tick();
}

void SentinelHost::stop() {
  wires_.stop(host_);
  core_.reset();
  attempts_.clear();
  links_.clear();
  sessions_.clear();
  questions_.clear();
  ticks_soon_ = false;
}

void SentinelHost::schedule_tick() {
  wires_.later(host_, Sentinel::kTick, [this] {
    schedule_tick();
    report_acknowledgements();
    if (!core_) return;
    Actions actions;
    core_->tick(scheduler_.now(), actions);
    carry_out(actions);
    tick_soon();
  });
}

void SentinelHost::report_acknowledgements() {
  std::set<LinkId> stuck;
  for (const auto& [link, wire] : links_)
    if (wires_.is_unacknowledged(wire)) stuck.insert(link);
  for (const LinkId link : std::exchange(stuck_, stuck))
    if (!stuck.contains(link) && links_.contains(link)) tell(Unacknowledged{link, {}});
  for (const LinkId link : stuck) tell(Unacknowledged{link, 1h});
}

void SentinelHost::tick_soon() {
  if (!core_ || ticks_soon_ || !core_->is_urgent()) return;
  ticks_soon_ = true;
  wires_.later(host_, Sentinel::kUrgentTick, [this] {
    ticks_soon_ = false;
    Actions actions;
    core_->tick(scheduler_.now(), actions);
    carry_out(actions);
    tick_soon();
  });
}

void SentinelHost::tell(const Event& event) {
  if (!core_) return;
  Actions actions;
  core_->on(event, scheduler_.now(), actions);
  carry_out(actions);
  tick_soon();
}

void SentinelHost::fail_over(const std::string& group) {
  Actions actions;
  (void)core_->fail_over(group, static_cast<sentinel::Manner>(rng_.below(3)), scheduler_.now(),
                         actions);
  carry_out(actions);
}

void SentinelHost::reset() {
  Actions actions;
  (void)core_->reset("*", scheduler_.now(), actions);
  carry_out(actions);
}

void SentinelHost::carry_out(const Actions& actions) {
  for (const Action& action : actions) {
    if (rng_.chance(habits.crash)) return stop();
    ear_(*this, action);
    std::visit(overloaded{
                   [&](const Connect& a) { connect(a); },
                   [&](const Disconnect& a) { disconnect(a.link); },
                   [&](const Send& a) {
                     const auto wire = links_.find(a.link);
                     if (wire != links_.end()) wires_.ask(wire->second, a.words);
                   },
                   [&](const Persist& a) { persist(a); },
                   [&](const Answer& a) { answer(a); },
                   [](const Announce&) {},
                   [](const LogLine&) {},
                   [](const Resolve&) {},
                   [](const RunProgram&) {},
                   [](const KillProgram&) {},
               },
               action);
  }
}

void SentinelHost::connect(const Connect& action) {
  const LinkId link = action.link;
  const std::uint64_t attempt = ++attempts_[link];
  const auto is_current = [this, link, attempt] { return core_ && attempts_[link] == attempt; };
  const Caller caller{.on_connected =
                          [=, this](WireId wire) {
                            if (!is_current()) return wires_.close(wire, host_);
                            links_[link] = wire;
                            tell(Connected{link, address_of(host_).host});
                          },
                      .on_closed =
                          [=, this] {
                            if (!is_current()) return;
                            const bool was_connected = links_.erase(link) == 1;
                            tell(Closed{link, !was_connected, was_connected});
                          },
                      .on_value =
                          [=, this](resp::Value value) {
                            if (is_current()) tell(Replied{link, std::move(value)});
                          }};
  wires_.connect(host_, host_of(action.to), caller);
}

void SentinelHost::disconnect(LinkId link) {
  ++attempts_[link];
  const auto wire = links_.find(link);
  if (wire == links_.end()) return;
  wires_.close(wire->second, host_);
  links_.erase(wire);
}

// What the disk gets is the text of the file; what it gives back must be the same configuration.
void SentinelHost::persist(const Persist& action) {
  const auto read = read_lines(write_lines(core_->configuration()));
  CHECK(read && *read == core_->configuration());
  const bool is_stored = !rng_.chance(habits.disk_failure);
  const Duration length = draw_exponential(rng_, habits.sync_mean);
  if (!is_stored) full_until_ = scheduler_.now() + length + kFullMin;
  wires_.later(host_, length, [=, this, state = *read] {
    if (is_stored) disk_ = state;
    tell(Stored{action.number, is_stored});
  });
}

void SentinelHost::on_words(WireId wire, const Words& words) {
  const std::uint64_t number = ++last_number_;
  sessions_[wire].push_back({number, {}});
  const std::string name = lower(words[0]);
  if (name == "sentinel" && words[1] == "MYID")
    return reply(wire, number, resp::Value::of_text(resp::Value::Kind::bulk, disk_.run_id));
  if (name == "sentinel") {
    questions_[number] = wire;
    return tell(Asked{.question = number,
                      .primary = {words[2], static_cast<int>(parse_int(words[3]).value())},
                      .epoch = quorum::parse_epoch(words[4]).value(),
                      .candidate = words[5] == "*" ? "" : words[5]});
  }
  reply(wire, number,
        resp::Value::of_text(resp::Value::Kind::simple, name == "ping" ? "PONG" : "OK"));
  if (name == "publish") tell(HelloHeard{words[2]});
}

void SentinelHost::answer(const Answer& action) {
  const bool has_vote = !action.vote.leader.empty();
  reply(questions_[action.question], action.question,
        resp::Value::of_items(
            resp::Value::Kind::array,
            {resp::Value::of_integer(action.is_down),
             resp::Value::of_text(resp::Value::Kind::bulk,
                                  has_vote ? Bytes(action.vote.leader) : Bytes("*")),
             resp::Value::of_integer(static_cast<std::int64_t>(number(action.vote.epoch)))}));
  questions_.erase(action.question);
}

void SentinelHost::reply(WireId wire, std::uint64_t number, resp::Value value) {
  const auto session = sessions_.find(wire);
  if (session == sessions_.end()) return;
  const auto waiting = std::ranges::find(session->second, number, &Reply::number);
  if (waiting != session->second.end()) waiting->value = std::move(value);
  for (; !session->second.empty() && session->second.front().value; session->second.pop_front())
    wires_.answer(wire, *std::move(session->second.front().value));
}

}  // namespace banyan::sim
