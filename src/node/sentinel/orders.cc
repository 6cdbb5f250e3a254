// The SENTINEL subcommands that change something, and those that other Sentinels send; also ROLE
// and PUBLISH.
#include "node/clients/deferred.h"
#include "node/sentinel/handlers.h"
#include "protocols/sentinel/conf_lines.h"
#include "protocols/sentinel/hello.h"

namespace banyan::node {

using namespace commands;
using sentinel::Sentinel;

namespace {

Result<> monitor(SentinelDriver& driver, sentinel::GroupConfiguration group) {
  return driver.run([&](Sentinel& core, Instant now, auto& out) {
    group.settings.down_after = core.periods().default_down_after;
    group.settings.failover_timeout = core.periods().default_failover_timeout;
    return core.monitor(group, now, out);
  });
}

void answer_error(const DeferredReply& client, const Error& error) {
  answer(client, [text = error.reply_line()](resp::ReplyWriter& reply) { reply.error(text); });
}

void answer_when_stored(SentinelDriver& driver, const DeferredReply& client) {
  driver.when_stored([client](const Result<>& stored) {
    if (!stored)
      return answer_error(
          client, Error(Errc::err, "Failed to save config file: " + stored.error().describe()));
    answer(client, [](resp::ReplyWriter& reply) { reply.ok(); });
  });
}

}  // namespace

Result<> reply_when_stored(Call& call) {
  TRY(const DeferredReply client, defer_reply(call));
  answer_when_stored(driver_of(call), client);
  return {};
}

Result<> sentinel_fail_over(Call& call) {
  const std::string name(call.arg(2));
  using sentinel::Manner;
  Manner manner = Manner::plain;
  if (call.size() == 4 && call.is(3, "coordinated")) manner = Manner::coordinated;
  if (call.size() == 4 && call.is(3, "force")) manner = Manner::forced;
  if (call.size() > 3 && manner == Manner::plain) return fail(Errc::syntax);
  TRY_DO(driver_of(call).run([&](Sentinel& core, Instant now, auto& out) {
    return core.fail_over(name, manner, now, out);
  }));
  call.reply.ok();
  return {};
}

// Refuse a host name that does not resolve. The lookup must not block the Sentinel.
Result<> sentinel_monitor(Call& call) {
  const std::vector<std::string> words(call.words.begin() + 2, call.words.end());
  TRY(sentinel::GroupConfiguration group, sentinel::parse_group(words));
  SentinelDriver& driver = driver_of(call);
  if (!driver.sentinel().self().may_be_host(group.primary.host))
    return fail("Invalid IP address or hostname specified");
  if (sentinel::is_ip(group.primary.host)) {
    TRY_DO(monitor(driver, group));
    return reply_when_stored(call);
  }
  TRY(const DeferredReply client, defer_reply(call));
  driver.services().resolve(group.primary.host, [&driver, client, group](const auto& ips) {
    Result<> result = fail("Invalid IP address or hostname specified");
    if (!ips.empty()) result = monitor(driver, group);
    if (!result) return answer_error(client, result.error());
    answer_when_stored(driver, client);
  });
  return {};
}

Result<> sentinel_remove(Call& call) {
  const std::string name(call.arg(2));
  TRY_DO(driver_of(call).run(
      [&](Sentinel& core, Instant now, auto& out) { return core.remove(name, now, out); }));
  return reply_when_stored(call);
}

Result<> sentinel_reset(Call& call) {
  call.reply.integer(static_cast<std::int64_t>(driver_of(call).run(
      [&](Sentinel& core, Instant now, auto& out) { return core.reset(call.arg(2), now, out); })));
  return {};
}

Result<> sentinel_flush_config(Call& call) { return reply_when_stored(call); }

// The reply may have to wait until a vote is on disk.
Result<> sentinel_is_master_down(Call& call) {
  TRY(const std::int64_t port, call.int_arg(3));
  const auto epoch = quorum::parse_epoch(call.arg(4));
  if (!epoch || port < 0 || port > 65535) return fail(Errc::not_an_integer);
  sentinel::Asked question{.primary = {std::string(call.arg(2)), static_cast<int>(port)},
                           .epoch = *epoch,
                           .candidate = {}};
  if (sentinel::is_run_id(call.arg(5))) question.candidate = call.arg(5);
  TRY(const DeferredReply client, defer_reply(call));
  driver_of(call).ask(std::move(question), [client](const sentinel::Answer& given) {
    answer(client, [given](resp::ReplyWriter& reply) {
      reply.array(3);
      reply.integer(given.is_down ? 1 : 0);
      reply.bulk(given.vote.leader.empty() ? Bytes("*") : Bytes(given.vote.leader));
      reply.integer(static_cast<std::int64_t>(quorum::number(given.vote.epoch)));
    });
  });
  return {};
}

Result<> sentinel_publish(Call& call) {
  if (call.arg(1) != sentinel::kHelloChannel)
    return fail("Only HELLO messages are accepted by Sentinel instances.");
  driver_of(call).tell(sentinel::HelloHeard{std::string(call.arg(2))});
  call.reply.integer(1);
  return {};
}

Result<> sentinel_role(Call& call) {
  const auto& groups = driver_of(call).sentinel().groups();
  call.reply.array(2);
  call.reply.bulk("sentinel");
  call.reply.array(groups.size());
  for (const sentinel::Group& group : groups) call.reply.bulk(group.settings.name);
  return {};
}

}  // namespace banyan::node
