#include "protocols/sentinel/link.h"

namespace banyan::sentinel {
namespace {

// SCRIPT KILL gets no name: there is no harmless way to find out when it is no longer refused.
std::string permission_of(const std::vector<std::string>& words) {
  const Bytes second = words.size() > 1 ? Bytes(words[1]) : Bytes();
  if (second == "KILL" && words.size() == 2) return {};
  const bool is_subcommand = second == "KILL" || second == "SETNAME" || words[0] == "SENTINEL";
  return is_subcommand ? words[0] + ' ' + words[1] : words[0];
}

}  // namespace

bool is_sign_of_life(Bytes text) {
  return text == "PONG" || text.starts_with("LOADING") || text.starts_with("MASTERDOWN");
}

void Link::connect_if_due(const Address& to, Duration pause, AwakeInstant now, Actions& out) {
  if (!is_down() || (attempted_at_ && now - *attempted_at_ < pause)) return;
  attempted_at_ = now;
  ++attempts_;
  remote_host_ = to.host;
  enter(State::connecting, now);
  out.push_back(Connect{id_, to});
}

void Link::on_connected(std::string local_host, AwakeInstant now) {
  local_host_ = std::move(local_host);
  attempts_ = 0;
  enter(State::up, now);
}

void Link::on_closed(AwakeInstant now) { enter(State::down, now); }

void Link::drop(AwakeInstant now, Actions& out) {
  if (is_down()) return;
  on_closed(now);
  out.push_back(Disconnect{id_});
}

void CommandLink::send(Request request, std::vector<std::string> words, Actions& out) {
  pending_.push_back({request, permission_of(words)});
  out.push_back(Send{id(), std::move(words)});
}

// A new connection gets a PING at once: it may lead to another process. A peer that does not answer
// gets another one after half the period, so that a single lost answer does not decide.
void CommandLink::ping_if_due(std::string command, Duration period, AwakeInstant now,
                              Actions& out) {
  const bool is_old = now - answered_at_ >= period || answered_at_ < since();
  if (!is_old || (pinged_at_ && now - *pinged_at_ < period / 2)) return;
  pinged_at_ = now;
  if (!owed_since_) owed_since_ = now;
  send(Request::ping, {std::move(command)}, out);
}

std::optional<CommandLink::Sent> CommandLink::take_request() {
  vanishing_.end();
  if (pending_.empty()) return std::nullopt;
  Sent sent = std::move(pending_.front());
  pending_.pop_front();
  return sent;
}

void CommandLink::on_ping_reply(bool is_alive, AwakeInstant now) {
  answered_at_ = now;
  if (!is_alive) return;
  alive_at_ = now;
  owed_since_.reset();
}

void CommandLink::on_connected(std::string local_host, AwakeInstant now) {
  Link::on_connected(std::move(local_host), now);
  refusals_.end();
  vanishing_.end();
}

void CommandLink::on_closed(AwakeInstant now) {
  Link::on_closed(now);
  pending_.clear();
  pinged_at_.reset();
  refusals_.end();
}

void CommandLink::on_refused(AwakeInstant now) {
  const quorum::Refusals before = refusals_;
  on_closed(now);
  refusals_ = before;
  refusals_.add(now);
}

void CommandLink::on_unacknowledged(Duration length, AwakeInstant now) {
  is_up() ? vanishing_.report(length, now) : vanishing_.report_attempt(length);
}

void CommandLink::drop(AwakeInstant now, Actions& out) {
  Link::drop(now, out);
  on_closed(now);
}

Duration CommandLink::silence(AwakeInstant now) const {
  if (owed_since_) return now - *owed_since_;
  return is_up() ? Duration{} : now - alive_at_;
}

}  // namespace banyan::sentinel
