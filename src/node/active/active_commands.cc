// ACTIVE and WAITSITES: the commands that operators and clients send to an active site.
#include <fmt/core.h>

#include "node/active/active_site.h"
#include "node/clients/access.h"
#include "node/families.h"
#include "node/log/await_copies.h"

namespace banyan::node {

using namespace commands;

namespace {

using Client = const DeferredReply&;

Result<> status(Call& call) {
  const std::string info = node_of(call).active_site().info();
  call.reply.bulk(info.empty() ? "active_state:off\r\n" : info);
  return {};
}

// Defers the reply, and calls work(site, client) on the main worker, inside the gate.
Result<> hand_to_site(Call& call, auto work) {
  TRY(const DeferredReply client, defer_reply(call));
  Node& node = node_of(call);
  node.env().main_loop().post([&node, client, work = std::move(work)] {
    const Worker::Inside inside(node.main_worker());
    work(node.active_site(), client);
  });
  return {};
}

Result<> verify(Call& call) {
  if (call.size() > 3) return fail(Errc::syntax);
  const std::string name(call.size() > 2 ? call.arg(2) : "");
  return hand_to_site(call, [name](ActiveSite& site, Client client) { site.verify(client, name); });
}

void answer_done(Client client, const Result<>& done) {
  if (!done) return answer_error(client, done.error().reply_line());
  answer(client, [](resp::ReplyWriter& reply) { reply.ok(); });
}

Result<> forget(Call& call) {
  return hand_to_site(call, [name = std::string(call.arg(2))](ActiveSite& site, Client client) {
    answer_done(client, site.give_up(name));
  });
}

Result<> waitsites(Call& call) {
  Node& node = node_of(call);
  TRY(const std::int64_t sites, call.int_arg(1));
  TRY(const Duration timeout, parse_wait_ms(call.arg(2)));
  if (node.settings().replication.active.name.empty() || node.policy().is_replica)
    return fail("WAITSITES requires a primary on which active-site is set.");
  TRY(const DeferredReply client, defer_reply(call));
  log::Need need{.offset = log::Offset(call.session.last_write_offset),
                 .copies = static_cast<std::size_t>(std::max<std::int64_t>(sites, 0))};
  if (timeout > 0ms) need.deadline = client.worker->loop().precise_now() + timeout;
  await_copies(call, client, node.active_site().acknowledgements(), need,
               "UNBLOCKED this node is a replica now");
  return {};
}

Result<> peer(Call& call) {
  std::vector<std::string> words(call.words.begin() + 2, call.words.end());
  return hand_to_site(call, [words = std::move(words)](ActiveSite& site, Client client) {
    site.serve(client, words);
  });
}

Result<> home(Call& call) {
  const config::ActiveSite& settings = node_of(call).settings().replication.active;
  const std::string pattern(call.arg(2)), name(call.arg(3));
  if (settings.name.empty() ||
      (!name.empty() && name != settings.name &&
       std::ranges::count(settings.peers, name, &config::ActiveSite::Peer::name) == 0))
    return fail(fmt::format("No site is called '{}'.", name.substr(0, 128)));
  return hand_to_site(call, [&node = node_of(call), pattern, name](ActiveSite& site,
                                                                   Client client) {
    if (const Result<> moved = site.move_home(pattern, name); !moved)
      return answer_done(client, moved);
    answer(client, [client, end = node.log().next()](resp::ReplyWriter& reply) {
      client.worker->find(client.id)->session().last_write_offset = end.bytes();  // for WAITSITES
      reply.ok();
    });
  });
}

Result<> delivery_to_home(Call& call) {
  const std::string name(call.arg(2));
  const std::vector<std::string> keys(call.words.begin() + 3, call.words.end());
  const unsigned database = call.session.database;
  return hand_to_site(call, [name, database, keys](ActiveSite& site, Client client) {
    const auto delivery = site.delivery_to(name, database, keys);
    if (!delivery) return answer_error(client, delivery.error().reply_line());
    answer(client, [offsets = *delivery](resp::ReplyWriter& reply) {
      reply.array(2);
      reply.integer(offsets.needed.bytes());
      reply.integer(offsets.reached.bytes());
    });
  });
}

Result<> homes(Call& call) {
  const config::ActiveSite& settings = node_of(call).settings().replication.active;
  if (settings.name.empty()) return fail("This server has no active-site setting.");
  if (call.size() == 3) return fail(Errc::syntax);
  if (call.size() > 3) return delivery_to_home(call);
  call.reply.array(1 + 2 * settings.homes.size());
  call.reply.bulk(settings.name);
  for (const config::ActiveSite::Home& each : homes_in_order(settings)) {
    call.reply.bulk(each.pattern);
    call.reply.bulk(each.site);
  }
  return {};
}

Result<> conflicts(Call& call) {
  if (call.size() > 3) return fail(Errc::syntax);
  TRY(const std::int64_t count, call.size() == 3 ? call.int_arg(2) : 10);
  if (count < 0) return fail("value is out of range, must be positive");
  ActiveSite& site = node_of(call).active_site();
  const auto all = site.is_on() ? site.data().conflicts() : std::deque<active::Conflict>();
  const std::size_t shown = std::min(all.size(), static_cast<std::size_t>(count));
  call.reply.array(shown);
  for (std::size_t i = 0; i < shown; ++i) {
    const auto& [kind, database, key, cell, lost, author] = all[i];
    call.reply.array(6);
    call.reply.bulk(name_of(kind));
    call.reply.integer(database);
    for (const std::string* const text : {&key, &cell, &lost, &author}) call.reply.bulk(*text);
  }
  return {};
}

constexpr Flag kFlags = Flag::admin | Flag::no_script | Flag::stale | Flag::exclusive;
constexpr Flag kWaiting = Flag::admin | Flag::no_script | Flag::ends_batch;

constexpr CommandSpec kSubcommands[] = {
    {.name = "active|conflicts",
     .summary = "Returns the most recent writes that lost a conflict with another site.",
     .complexity = "O(N) with N conflicts",
     .since = "7.2.0",
     .group = Group::server,
     .arity = at_least(2),
     .flags = kFlags,
     .syntax = "[count]",
     .run = conflicts},
    {.name = "active|forget",
     .summary = "Stops keeping writes for a lost site, which needs a full copy if it returns.",
     .complexity = "O(1)",
     .since = "7.2.0",
     .group = Group::server,
     .arity = exactly(3),
     .flags = kWaiting,
     .syntax = "site",
     .run = forget},
    {.name = "active|home",
     .summary = "Sets the only site that may write the keys of a pattern, and informs all sites.",
     .complexity = "O(N) with N patterns",
     .since = "7.2.0",
     .group = Group::server,
     .arity = exactly(4),
     .flags = kWaiting | Flag::stale,
     .syntax = "pattern site",
     .run = home},
    {.name = "active|homes",
     .summary = "Returns the key patterns that have a home site, or which writes a home has.",
     .complexity = "O(N) with N patterns",
     .since = "7.2.0",
     .group = Group::server,
     .arity = at_least(2),
     .flags = Flag::no_script | Flag::stale | Flag::ends_batch,
     .categories = Category::connection,
     .syntax = "[site name [name ...]]",
     .run = homes},
    {.name = "active|peer",
     .summary = "Carries the internal requests that active sites send to each other.",
     .complexity = "Depends on the request.",
     .since = "7.2.0",
     .group = Group::server,
     .arity = at_least(3),
     .flags = kWaiting | Flag::stale | Flag::no_multi | Flag::skip_slowlog | Flag::while_paused,
     .syntax = "request [argument ...]",
     .run = peer},
    {.name = "active|status",
     .summary = "Returns the state of this site, and the state and lag of the other sites.",
     .complexity = "O(1)",
     .since = "7.2.0",
     .group = Group::server,
     .arity = exactly(2),
     .flags = kFlags,
     .run = status},
    {.name = "active|verify",
     .summary = "Returns the keys of this node that differ or are missing in another site.",
     .complexity = "O(N) with N bytes of data, in small steps",
     .since = "7.2.0",
     .group = Group::server,
     .arity = at_least(2),
     .flags = kWaiting,
     .syntax = "[site]",
     .run = verify},
};
static_assert(valid(kSubcommands));

constexpr CommandSpec kTable[] = {
    {.name = "active",
     .summary = "Inspects and manages active-active replication between sites.",
     .complexity = "Depends on the subcommand.",
     .since = "7.2.0",
     .group = Group::server,
     .arity = at_least(2),
     .subcommands = kSubcommands},
    {.name = "waitsites",
     .summary = "Waits until other sites have this client's writes.",
     .complexity = "O(1)",
     .since = "7.2.0",
     .group = Group::generic,
     .arity = exactly(3),
     .flags = Flag::blocking | Flag::no_script | Flag::ends_batch,
     .categories = Category::connection,
     .syntax = "numsites timeout",
     .run = waitsites},
};
static_assert(valid(kTable));

}  // namespace

Family active_commands() { return kTable; }

}  // namespace banyan::node
