#include "node/cluster/shard_links.h"

#include "node/clients/login.h"

namespace banyan::node {
namespace {

// Before a login, a server refuses a long command without looking at its name.
bool demands_login(Bytes error) {
  return error.starts_with("NOAUTH") || error.starts_with("ERR Protocol error: unauthenticated");
}

}  // namespace

ShardLinks::Link::Link(ShardLinks& of, const Target& to)
    : owner(of),
      target(to),
      connection(of.node_.env().main_loop(), to.address, *this,
                 {.connect = of.node_.connect_options(of.node_.settings().tls.cluster),
                  .replies = {.bulk_max = SIZE_MAX / 2}}) {
  const auto check = [this](resp::Value reply) {
    if (reply.is_error()) end(std::move(reply));
  };
  // A server that needs no password refuses this, and then answers the request anyway.
  if (const std::vector<Bytes> login = login_words(of.node_.settings()); !login.empty())
    connection.send(login, [](const resp::Value&) {});
  if (to.database != 0) connection.send({"SELECT", std::to_string(to.database)}, check);
}

ShardLinks::Link::~Link() { owner.node_.env().main_loop().cancel(timer); }

void ShardLinks::Link::end(Result<resp::Value> outcome) {
  Result<resp::Value> kept = std::move(outcome);  // a reference could lie in the connection
  // The client must not take this error for one about its own password.
  if (kept && kept->is_error() && demands_login(kept->text))
    kept->text = "ERR the masteruser and masterauth of this node are not accepted";
  OnReply tell = std::exchange(on_reply, nullptr);
  owner.links_.remove_if([this](const Link& each) { return &each == this; });
  if (tell != nullptr) tell(kept);
}

void ShardLinks::ask(const Target& target, std::span<const Bytes> words, Duration patience,
                     OnReply on_reply) {
  const auto idle = std::ranges::find_if(
      links_, [&](const Link& each) { return each.on_reply == nullptr && each.target == target; });
  Link& link = idle != links_.end() ? *idle : links_.emplace_back(*this, target);
  Loop& loop = node_.env().main_loop();
  link.on_reply = std::move(on_reply);
  link.timer = loop.call_after(patience, [&link] { link.end(fail("it does not answer")); });
  link.connection.send(words, [&link, &loop](resp::Value reply) {
    // A new connection logs in with the present password.
    if (reply.is_error()) return link.end(std::move(reply));
    loop.cancel(std::exchange(link.timer, TimerId::none));
    link.idle_since = loop.now();
    std::exchange(link.on_reply, nullptr)(std::move(reply));
  });
  link.connection.flush();
}

void ShardLinks::close_idle(Instant now) {
  constexpr Duration kIdleMax = 10s;
  links_.remove_if([&](const Link& each) {
    return each.on_reply == nullptr && now - each.idle_since > kIdleMax;
  });
}

}  // namespace banyan::node
