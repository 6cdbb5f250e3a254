#include "programs/proxy/splitting/round.h"

#include <utility>

#include "base/check.h"
#include "client/refusal.h"
#include "client/run_command.h"

namespace banyan::proxy {

Bytes Outcome::error() const {
  for (Bytes rest = replies; !rest.empty();)
    if (const Bytes reply = client::take_reply(rest); reply.starts_with('-')) return reply;
  return {};
}

void Outcome::report_to(client::Answer& answer) const {
  CHECK(is_bad());
  failure ? answer.on_failure(*failure) : answer.on_reply(error());
}

std::string Outcome::describe() const {
  CHECK(is_bad());
  return failure ? failure->error.describe() : std::string(client::reason_in(error()));
}

Round::~Round() {
  for (const Part& part : parts_) router_.cancel(part.ticket);
}

client::Router::Ticket Round::start(std::vector<client::Command> commands, OnEnd on_end,
                                    Duration pause) {
  CHECK(parts_.empty() && !commands.empty());
  on_end_ = std::move(on_end);
  unfinished_ = commands.size();
  for (client::Command& command : commands) {
    Part& part = parts_.emplace_back(*this);
    part.ticket = router_.start(std::move(command), part, pause);
  }
  return parts_.front().ticket;
}

void Round::Part::on_reply(Bytes replies) {
  outcome.replies = replies;
  round.on_part();
}

void Round::Part::on_failure(const client::Failure& failure) {
  outcome.failure = failure;
  round.on_part();
}

void Round::on_part() {
  if (--unfinished_ > 0) return;
  Outcomes outcomes;
  for (Part& part : parts_) outcomes.push_back(std::move(part.outcome));
  parts_.clear();
  std::exchange(on_end_, nullptr)(outcomes);
}

}  // namespace banyan::proxy
