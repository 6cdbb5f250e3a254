#include "programs/proxy/splitting/split_call.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "programs/proxy/core/failure_text.h"
#include "programs/proxy/core/reply_text.h"
#include "resp/request_writer.h"

namespace banyan::proxy {

std::string refuse_to_split(Bytes reason) {
  return encode_error(fmt::format("{}, and {}", kCrossSlot, reason));
}

bool is_only_discard_refused(const Outcome& rehearsal) {
  const Bytes error = rehearsal.error();
  return error.starts_with("-NOPERM") && error.contains("permissions to run the 'discard' command");
}

SplitCall::SplitCall(Client& client, const Request& request, std::size_t request_bytes)
    : router_(client.login().router()),
      pending_(begin_server_call(client, request, request_bytes)),
      options_(call_options(client, {.words = request.words, .raw = {}, .facts = request.facts})),
      deadline_(router_.now() + options_.timeout),
      protocol_(client.login().protocol()),
      shares_connections_(client.login().access().is_shared()),
      round_(router_) {
  // EXEC is not flagged as a write, so every request that is not read-only is treated as one.
  follow_write(client, pending_, request.facts->is_readonly ? request.facts : nullptr);
  client.replies().hold_up_later_requests();
}

client::Command SplitCall::make(Words words) const {
  return make_command(router_, words, options_);
}

client::Command SplitCall::make_transaction(client::Place place, Bytes commands,
                                            std::uint32_t count) const {
  client::Command command{.bytes = resp::encode_command({"MULTI"}),
                          .replies = count + 2,
                          .place = place,
                          .caching = options_.caching,
                          .sender = options_.sender,
                          .is_transaction = true};
  command.bytes += commands;
  resp::append_command(command.bytes, {"EXEC"});
  return command;
}

// A user may lack the right to run DISCARD. That refusal makes the EXEC at the end abort, so the
// shared connection is never left inside a transaction. The second MULTI only spares EXEC an error.
client::Command SplitCall::make_rehearsal(client::Place place, Bytes commands,
                                          std::uint32_t count) const {
  const std::string ending = resp::encode_command({"DISCARD"}) + resp::encode_command({"MULTI"});
  client::Command command = make_transaction(place, std::string(commands) + ending, count + 2);
  command.is_readonly = true;
  command.caching = client::Caching::as_usual;
  return command;
}

Duration SplitCall::time_left() const {
  return std::max(deadline_ - router_.now(), std::min<Duration>(options_.timeout, 1s));
}

void SplitCall::run(std::vector<client::Command> commands, Round::OnEnd on_end, Duration pause) {
  for (client::Command& command : commands) {
    command.timeout = pause + time_left();
    command.blocks |= shares_connections_ && command.bytes.size() >= kLargeRequest;
  }
  round_.start(std::move(commands), std::move(on_end), pause);
}

void SplitCall::run(client::Command command, std::move_only_function<void(const Outcome&)> on_end) {
  std::vector<client::Command> commands;
  commands.push_back(std::move(command));
  run(std::move(commands),
      [next = std::move(on_end)](const Outcomes& outcomes) mutable { next(outcomes[0]); });
}

void SplitCall::reply(Bytes encoded) {
  const std::unique_ptr<SplitCall> self(this);
  pending_.on_reply(encoded);
}

void SplitCall::report(const Outcome& bad) {
  const std::unique_ptr<SplitCall> self(this);
  bad.report_to(pending_);
}

void SplitCall::report_partial(std::string text) {
  report({.failure = client::Failure{Error(Errc::closed, std::move(text)), true}});
}

}  // namespace banyan::proxy
