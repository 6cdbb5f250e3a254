// Commands on all keys of a slot: CLUSTER FLUSHSLOT, TRIMSLOTS and CLUSTERSCAN.
#include <array>
#include <optional>
#include <string>
#include <vector>

#include <fmt/core.h>

#include "base/number.h"
#include "commands/keys.h"
#include "commands/scan_options.h"
#include "node/cluster/cluster_handlers.h"

namespace banyan::node {

using namespace commands;

namespace {

// Valkey and Redis replicate these commands instead of the deletions. The node that replays one may
// be loading its files, or may not be in cluster mode.
void replay_flush(Call& call, const cluster::SlotSet& slots) {
  store::Keyspace& keyspace = call.db.context().keyspace;
  for (unsigned number = 0; number < keyspace.database_count(); ++number) {
    std::vector<std::string> names;
    const auto note = [&](const store::Entry& entry) {
      if (slots.has(static_cast<cluster::Slot>(store::slot_of(entry.key()))))
        names.emplace_back(entry.key());
    };
    if (node_of(call).settings().cluster.enabled) {
      slots.for_each([&](cluster::Slot slot) {
        const store::Table& table = keyspace.database(number).table(slot);
        for (std::uint32_t bucket = 0; bucket < table.bucket_count(); ++bucket)
          table.visit_bucket(bucket, false, note);
      });
    } else {
      keyspace.for_each(number, note);
    }
    Database database = call.db.other(number);
    for (const std::string& name : names)
      if (const store::Key key = keyspace.key(name); database.erase(key))
        database.changed(key, EventKind::generic, "del");
  }
  call.reply.ok();
}

Result<> flush_for_client(Call& call, const cluster::SlotSet& slots, bool spares_served) {
  ClusterDriver* const driver = node_of(call).cluster_driver();
  if (driver == nullptr) return fail("This instance has cluster support disabled");
  if (!driver->state().self().is_primary()) return fail(Errc::read_only);
  cluster::SlotSet needed;
  if (spares_served) needed = driver->leftover_keys().wanted();
  std::optional<cluster::Slot> served;
  slots.for_each([&](cluster::Slot slot) {
    if (!served && needed.has(slot)) served = slot;
  });
  if (served) return fail(fmt::format("the slot {} is served by this node", *served));
  const log::Log& log = node_of(call).shared().log;
  const log::Offset before = log.next();
  slots.for_each([&](cluster::Slot slot) { driver->leftover_keys().flush(slot); });
  // The deletions are logged one by one. The reply and WAIT must wait for the last of them.
  if (log.next() != before) call.session.last_write_offset = log.next().bytes();
  call.reply.ok();
  return {};
}

// A hash tag that belongs to the slot, so that clients route the cursor like a key.
std::uint32_t tag_of_slot(std::uint32_t slot) {
  static const std::vector<std::uint32_t> tags = [] {
    std::vector<std::uint32_t> found(kClusterSlots);
    for (std::uint32_t tag = 1, missing = kClusterSlots; missing > 0; ++tag) {
      std::uint32_t& known = found[store::slot_of(std::to_string(tag))];
      if (known != 0) continue;
      known = tag;
      --missing;
    }
    return found;
  }();
  return tags[slot];
}

// "<server>-{<tag>}-<place>". A place in a slot is valid only in the process that returned it.
struct SlotCursor {
  std::uint32_t slot = 0;
  std::uint64_t place = 0;
};

Result<SlotCursor> parse_slot_cursor(Bytes text, Bytes server) {
  const std::size_t open = text.find("-{"), close = text.rfind("}-");
  const auto place = close == Bytes::npos ? std::nullopt : parse_unsigned(text.substr(close + 2));
  if (open == Bytes::npos || !place || close <= open + 2) return fail("Invalid cursor");
  return SlotCursor{store::slot_of(text), text.substr(0, open) == server ? *place : 0};
}

// Takes SLOT out of the words, and reads the rest as SCAN does.
Result<ScanOptions> parse_cluster_scan(Call& call, std::optional<std::uint32_t>& only) {
  std::vector<Bytes> words;
  for (std::size_t i = 2; i < call.size(); i += 2) {
    if (i + 1 == call.size()) return fail(Errc::syntax);
    if (!call.is(i, "slot")) {
      words.insert(words.end(), {call.arg(i), call.arg(i + 1)});
      continue;
    }
    if (only) return fail("SLOT option can only be specified once");
    TRY(only, slot_arg(call, i + 1));
  }
  const std::span<const Bytes> received = std::exchange(call.words, words);
  Result<ScanOptions> options = parse_scan_options(call, 0, true);
  call.words = received;
  return options;
}

// Moves the cursor on, through the slots of this node up to `last`.
std::vector<std::string> scan_slots(Call& call, const ScanOptions& options, std::uint32_t last,
                                    SlotCursor& cursor) {
  const dispatch::Routes& routes = node_of(call).shared().routes;
  const store::VisibleKeys visible(call.db.context().keyspace, call.db.number());
  std::vector<std::string> found;
  std::uint64_t seen = 0;
  const auto visit = [&](const store::Entry& entry) {
    ++seen;
    if (!entry.is_expired(call.now()) && options.matches(entry.key()) &&
        (!options.type || equals_ignoring_case(*options.type, values::name_of(entry.type()))))
      found.emplace_back(entry.key());
  };
  do {
    const store::Table* const table = visible.table(cursor.slot);
    cursor.place = table == nullptr ? 0 : table->scan(cursor.place, visit);
    if (cursor.place == 0) ++cursor.slot;
  } while (seen < options.count && cursor.slot <= last && routes.is_ours(cursor.slot));
  return found;
}

}  // namespace

Result<> cluster_flush_slot(Call& call) {
  TRY(const cluster::Slot slot, slot_arg(call, 2));
  const bool says_how = call.size() == 4 && (call.is(3, "sync") || call.is(3, "async"));
  if (call.size() > 3 && !says_how) return fail(Errc::syntax);
  cluster::SlotSet slots;
  slots.add(slot);
  if (!call.is_replayed()) return flush_for_client(call, slots, false);
  replay_flush(call, slots);
  return {};
}

Result<> trim_slots(Call& call) {
  if (!call.is(1, "ranges")) return fail("missing ranges argument");
  if (call.size() % 2 == 0 || parse_unsigned(call.arg(2)) != (call.size() - 3) / 2)
    return fail("invalid number of ranges");
  cluster::SlotSet slots;
  for (std::size_t word = 3; word < call.size(); word += 2) {
    TRY(const cluster::Slot first, slot_arg(call, word));
    TRY(const cluster::Slot last, slot_arg(call, word + 1));
    if (first > last)
      return fail(
          fmt::format("start slot number {} is greater than end slot number {}", first, last));
    slots.add({first, last});
  }
  if (!call.is_replayed()) return flush_for_client(call, slots, true);
  replay_flush(call, slots);
  return {};
}

Result<> cluster_scan(Call& call, ClusterDriver& driver) {
  std::optional<std::uint32_t> only;
  TRY(const ScanOptions options, parse_cluster_scan(call, only));
  const std::string server = fmt::format("{}", Bytes(driver.node().run_id()).substr(0, 8));
  const std::uint32_t last = only.value_or(kClusterSlots - 1);
  SlotCursor cursor{only.value_or(0)};
  std::vector<std::string> found;
  if (call.arg(1) != "0") {
    TRY(cursor, parse_slot_cursor(call.arg(1), server));
    if (only && only != cursor.slot) return fail("Cursor slot mismatch with SLOT argument");
    found = scan_slots(call, options, last, cursor);
  }
  call.reply.array(2);
  call.reply.bulk(cursor.slot > last ? "0"
                                     : fmt::format("{}-{{{}}}-{}", server, tag_of_slot(cursor.slot),
                                                   cursor.place));
  call.reply.array(found.size());
  for (const std::string& key : found) call.reply.bulk(key);
  return {};
}

}  // namespace banyan::node
