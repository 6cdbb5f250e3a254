// MIGRATE.
#include "commands/option_keys.h"
#include "node/clients/access.h"
#include "node/families.h"
#include "node/migration/key_copy.h"
#include "node/migration/migration.h"
#include "node/replication/replication.h"

namespace banyan::node {

using namespace commands;

namespace {

Result<migration::Request> read_options(const Call& call) {
  migration::Request request;
  for (std::size_t i = 6; i < call.size(); ++i) {
    const std::size_t left = call.size() - i - 1;
    if (call.is(i, "copy")) {
      request.keeps = true;
    } else if (call.is(i, "replace")) {
      request.replaces = true;
    } else if (call.is(i, "auth") && left >= 1) {
      request.password = call.arg(++i);
    } else if (call.is(i, "auth2") && left >= 2) {
      request.user = call.arg(++i);
      request.password = call.arg(++i);
    } else if (call.is(i, "keys")) {
      if (!call.arg(3).empty())
        return fail(
            "When using MIGRATE KEYS option, the key argument must be set to the empty string");
      break;
    } else {
      return fail(Errc::syntax);
    }
  }
  TRY(const std::int64_t timeout_ms, call.int_arg(5));
  TRY(request.database, call.int_arg(4));
  constexpr std::int64_t kTimeoutMsMax = std::int64_t{1} << 42;
  if (timeout_ms > 0)
    request.timeout = std::chrono::milliseconds(std::min(timeout_ms, kTimeoutMsMax));
  return request;
}

Result<> migrate(Call& call) {
  TRY(migration::Request request, read_options(call));
  const auto port = parse_int(call.arg(2));
  if (!port || *port < 1 || *port > 65535) return fail("Invalid port");
  Node& node = node_of(call);
  request.in_cluster = node.shared().routes.is_on();
  // A replica that is absent at the moment still has the keys.
  request.needs_custody = node.replication().replicas().good_max() > 0;
  std::vector<migration::KeyCopy> copies;
  store::Charge charge(node.keyspace().snapshots().memory());
  charge.measure(node.env().thread_memory(), [&] {
    for (const store::Key& key : call.keys)
      if (const store::Entry* entry = call.db.find(key))
        copies.push_back(migration::is_large(*entry)
                             ? large_copy_of(key.text, entry->expiry())
                             : copy_of(*entry, call.db.context().rdb_format));
  });
  if (copies.empty()) {
    call.reply.simple("NOKEY");
    return {};
  }
  dispatch::KeysInFlight& in_flight = node.shared().keys_in_flight;
  for (std::size_t i = 0; i < copies.size(); ++i) {
    if (in_flight.add(copies[i].key)) continue;
    const std::string name = copies[i].key;
    for (std::size_t before = 0; before < i; ++before) in_flight.remove(copies[before].key);
    return fail(fmt::format("the key '{}' is already being migrated", name.substr(0, 128)));
  }
  const Result<DeferredReply> client = defer_reply(call);
  if (!client) {
    for (const migration::KeyCopy& copy : copies) in_flight.remove(copy.key);
    return std::unexpected(client.error());
  }
  call.effects().nothing();
  const Address target{std::string(call.arg(1)), static_cast<std::uint16_t>(*port), {}};
  node.migrations().start(node, *client, target, call.session.database, std::move(request),
                          std::move(copies));
  return {};
}

constexpr KeySpecs kKeys = {
    key_at(3, KeyFlag::rw | KeyFlag::access | KeyFlag::erase),
    {.flags = KeyFlag::rw | KeyFlag::access | KeyFlag::erase | KeyFlag::incomplete,
     .begin = KeySpec::Begin::keyword,
     .index = -2,
     .keyword = "KEYS",
     .last = -1}};

constexpr CommandSpec kTable[] = {
    {.name = "migrate",
     .summary = "Moves keys to another server, and deletes them here once they have arrived.",
     .complexity = "O(N) in the bytes of the values, on both servers.",
     .since = "2.6.0",
     .group = Group::generic,
     .arity = at_least(6),
     .flags = Flag::write | Flag::movable_keys | Flag::moves_keys | Flag::ends_batch,
     .categories = Category::keyspace | Category::dangerous,
     .keys = kKeys,
     .syntax = "host port <key | \"\"> destination-db timeout [COPY] [REPLACE] "
               "[AUTH password | AUTH2 username password] [KEYS key [key ...]]",
     .tips = "nondeterministic_output",
     .more_keys = leave_out_migrated_key,
     .run = migrate},
};
static_assert(valid(kTable));

}  // namespace

Family migration_commands() { return kTable; }

}  // namespace banyan::node
