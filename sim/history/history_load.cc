#include "sim/history/history_load.h"

#include <algorithm>

#include <fmt/format.h>

namespace banyan::sim {
namespace {

constexpr Duration kTick = 1ms;
constexpr Duration kPatience = 10s;    // until an answer that does not come is missed
constexpr Duration kClearing = 200ms;  // until the node is asked again to be empty
constexpr Bytes kSigns = "follower";

}  // namespace

HistoryLoad::HistoryLoad(Loop& loop, const Address& node, const Habits& habits,
                         std::function<void(const std::string&)> on_fault)
    : loop_(loop),
      node_(node),
      habits_(habits),
      on_fault_(std::move(on_fault)),
      rng_(habits.seed),
      follower_(loop),
      control_(loop) {}

void HistoryLoad::start() {
  follower_.start(node_);
  clear();
  tick();
}

void HistoryLoad::tick() {
  const bool is_late = loop_.now() > until_;
  const bool is_followed =
      !sign_.empty() && follower_.is_in_stream() && follower_.last_sign() == sign_;
  switch (state_) {
    case State::clearing:
      if (is_followed) {
        begin_round();
      } else if (!control_.is_open()) {
        clear();
      } else if (is_late && control_.is_free()) {
        ask_to_clear();
      }
      break;
    case State::working:
      see_to_guests();
      if (is_late || history_->operations().size() > habits_.operations_max) {
        state_ = State::ending;
        until_ = loop_.now() + kPatience;
      }
      break;
    case State::ending:
      end_round();
      break;
    case State::reading:
      if (control_.is_free() && sign_.empty()) {
        sign_ = fresh();
        control_.ask(0, {{"publish", std::string(kSigns), sign_}});
      } else if (is_followed || is_late) {
        judge();
      }
      break;
    case State::over:
      return;
  }
  loop_.call_after(kTick, [this] { tick(); });
}

void HistoryLoad::clear() {
  state_ = State::clearing;
  until_ = Instant();
  sign_.clear();
  control_.leave();
  between_ = History();
  control_.start(between_, node_);
}

// Empties the node, and lets the follower see that it is.
void HistoryLoad::ask_to_clear() {
  until_ = loop_.now() + kClearing;
  sign_ = fresh();
  control_.ask(0, {{"replicaof", "no", "one"}});  // the last round may have left it a replica
  control_.ask(0, {{"client", "unpause"}});
  control_.ask(0, {{"flushall"}, {"publish", std::string(kSigns), sign_}}, true);
}

void HistoryLoad::begin_round() {
  control_.leave();
  history_ = std::make_unique<History>();
  follower_.record_in(history_.get());
  troubles_.clear();
  for (const Trouble each : habits_.troubles)
    if (habits_.troubles.size() < 4 || rng_.chance(0.5)) troubles_.insert(each);
  ++rounds_;
  depth_ = rng_.chance(0.5) ? 1 : 20;
  state_ = State::working;
  until_ = loop_.now() + habits_.round;
  add_guest(Part::steward);
  if (troubles_.contains(Trouble::rename)) add_guest(Part::renamer);
  if (troubles_.contains(Trouble::flush) || troubles_.contains(Trouble::swap))
    add_guest(Part::sweeper);
  std::vector<Part> parts{Part::worker, Part::worker};
  if (troubles_.contains(Trouble::listen)) parts.push_back(Part::listener);
  if (troubles_.contains(Trouble::block)) parts.push_back(Part::waiter);
  if (troubles_.contains(Trouble::rename) || troubles_.contains(Trouble::pause))
    parts.push_back(Part::looker);
  while (guests_.size() < habits_.clients) add_guest(parts[guests_.size() % parts.size()]);
}

void HistoryLoad::add_guest(Part part) {
  Guest& guest = *guests_.emplace_back(
      new Guest{.part = part, .client = std::make_unique<HistoryClient>(loop_)});
  guest.client->on_free = [this, &guest] { go_on(guest); };
}

void HistoryLoad::see_to_guests() {
  for (const auto& guest : guests_) {
    if (!guest->client->is_open()) {
      guest->channel.clear();
      guest->client->start(*history_, node_);
    } else if (guest->part == Part::steward && guest->client->is_free()) {
      care(*guest);
    }
  }
}

void HistoryLoad::go_on(Guest& guest) {
  if (state_ != State::working) {
    if (!guest.channel.empty()) guest.client->ask(0, {{"unsubscribe", guest.channel}});
    return guest.channel.clear();
  }
  switch (guest.part) {
    case Part::worker:
    case Part::looker:
    case Part::renamer:
      for (std::uint64_t left = 1 + rng_.below(depth_); left > 0; --left) {
        if (guest.part == Part::worker) work(*guest.client);
        if (guest.part == Part::looker) look(*guest.client);
        if (guest.part == Part::renamer) rename(*guest.client);
      }
      return;
    case Part::sweeper:
      return sweep(*guest.client);
    case Part::waiter:
      return wait(*guest.client);
    case Part::listener:
      return listen(guest);
    case Part::steward:
      return;  // at the next tick
  }
}

// Until all clients have their answers. A client that waits for an element may leave without one.
void HistoryLoad::end_round() {
  bool is_quiet = true;
  for (const auto& guest : guests_) {
    HistoryClient& client = *guest->client;
    if (guest->part == Part::waiter && client.is_waiting()) client.leave();
    const bool has_plan = guest->part == Part::steward && !guest->plan.empty();
    if (has_plan && !client.is_open()) client.start(*history_, node_);
    if (has_plan && client.is_free()) care(*guest);
    is_quiet = is_quiet && !client.is_waiting() && !has_plan;
  }
  if (!is_quiet && loop_.now() > until_) return judge();
  if (!is_quiet) return;
  state_ = State::reading;
  until_ = loop_.now() + kPatience;
  sign_.clear();
  control_.start(*history_, node_);
}

void HistoryLoad::judge() {
  control_.leave();
  operations_ += history_->operations().size();
  // After two changes of role, or one and a restart, the follower may have to begin anew: the round
  // cannot be judged then.
  if (follower_.is_lost()) ++rounds_unjudged_;
  const auto fault = follower_.is_lost() ? std::nullopt : find_fault(*history_);
  follower_.record_in(nullptr);
  guests_.clear();
  if (!fault) return clear();
  state_ = State::over;
  on_fault_(*fault);
}

std::string HistoryLoad::troubles() const {
  std::string text;
  for (const Trouble each : troubles_)
    text +=
        fmt::format("{}{}", text.empty() ? "" : ",", kTroubleNames[static_cast<std::size_t>(each)]);
  return text;
}

}  // namespace banyan::sim
