#include "node/active/key_uses.h"

#include "commands/lfu.h"
#include "node/storage/eviction.h"

namespace banyan::node {

namespace {

constexpr std::uint32_t kAccessMax = 0xffffff;

bool evicts_by_use(Node& node) {
  using enum config::EvictionPolicy;
  const config::EvictionPolicy policy = node.settings().memory.policy;
  return node.eviction().budget().limit != 0 && (policy == allkeys_lru || policy == volatile_lru ||
                                                 policy == allkeys_lfu || policy == volatile_lfu);
}

// The result is negative if the access clock came from a site whose wall clock is ahead.
std::int32_t idle_seconds(std::uint32_t access, UnixMs now) {
  return static_cast<std::int32_t>((static_cast<std::uint32_t>(now / 1000) - access) << 8) >> 8;
}

}  // namespace

// A key that was added either still exists, or has been evicted by some site, or has expired. The
// sum of these three counts therefore gives the number of added keys.
void KeyUses::tick() {
  constexpr std::uint64_t kWalksPerTurnover = 4;
  Node& node = context_.node;
  if (!evicts_by_use(node)) return void(keys_to_scan_ = 0);
  std::uint64_t keys = 0, added = context_.data.merged_removals();
  context_.data.alone([&] {
    for (unsigned database = 0; database < node.keyspace().database_count(); ++database)
      keys += node.keyspace().database(database).size();
    for (const auto& worker : node.workers()) {
      const commands::KeyCounters& counters = worker->dispatcher().context().counters;
      added += counters.evicted + counters.expired;
    }
  });
  added += keys;
  const std::uint64_t before = std::exchange(added_, added);
  keys_to_scan_ =
      std::min(keys, keys_to_scan_ + (added - std::min(added, before)) * kWalksPerTurnover);
}

bool KeyUses::on_turn() {
  constexpr std::uint64_t kKeysAtOnce = 512;
  if (keys_to_scan_ == 0) return false;
  const std::uint64_t keys = std::min(keys_to_scan_, kKeysAtOnce);
  walk(keys);
  keys_to_scan_ -= keys;
  return keys_to_scan_ > 0;
}

void KeyUses::walk(std::size_t keys) {
  store::Keyspace& keyspace = context_.node.keyspace();
  for (std::size_t done = 0, steps = 0; done < keys && steps < keyspace.database_count(); ++steps) {
    cursor_ = keyspace.scan(database_, cursor_, keys - done,
                            [&](const store::Entry& entry) { ++done, report_if_used(entry); });
    if (cursor_ != 0) continue;
    database_ = (database_ + 1) % keyspace.database_count();
    if (database_ == 0) previous_walk_began_ = std::exchange(walk_began_, context_.data.now());
  }
}

void KeyUses::report_if_used(const store::Entry& entry) {
  const commands::Context& settings = context_.node.main_worker().dispatcher().context();
  const UnixMs now = context_.data.now();
  const bool is_in_use =
      settings.lfu ? commands::lfu_decayed(entry.access(), now, settings.lfu_decay_minutes) >
                         commands::kLfuInitial
                   : idle_seconds(entry.access(), now) <= now / 1000 - previous_walk_began_ / 1000;
  if (!is_in_use) return;
  const std::uint32_t access = entry.access() << 1 | (settings.lfu ? 1 : 0);
  feeds_.queue_use(store::slot_of(entry.key()), active::pack_all(database_, entry.key(), access));
}

void KeyUses::take(SiteContext& context, Bytes uses) {
  if (!evicts_by_use(context.node)) return;
  const commands::Context& settings = context.node.main_worker().dispatcher().context();
  const UnixMs now = context.data.now();
  const auto counter = [&](std::uint32_t access) {
    return commands::lfu_decayed(access, now, settings.lfu_decay_minutes);
  };
  for (active::Unpacker in(uses); !in.is_at_end();) {
    const auto database = static_cast<unsigned>(in.number(UINT16_MAX));
    auto* const entry = const_cast<store::Entry*>(context.data.find(database, in.text()));
    const auto received = static_cast<std::uint32_t>(in.number(2 * kAccessMax + 1));
    if (entry == nullptr || !in.is_good() || ((received & 1) != 0) != settings.lfu) continue;
    const std::uint32_t access = received >> 1;
    const std::int32_t idle = std::max(idle_seconds(access, now), 0);
    if (settings.lfu && counter(access) > counter(entry->access()))
      entry->set_access(access);
    else if (!settings.lfu && idle < idle_seconds(entry->access(), now))
      entry->set_access(static_cast<std::uint32_t>(now / 1000 - idle));
  }
}

}  // namespace banyan::node
