#include "node/storage/eviction.h"

#include <algorithm>
#include <cmath>

#include "base/amounts.h"
#include "commands/lfu.h"
#include "dispatch/scripts.h"
#include "node/clients/metrics.h"
#include "node/disk/data_disk.h"
#include "node/log/log_history.h"
#include "node/search/search_driver.h"
#include "node/storage/active_expiry.h"
#include "resp/by_server.h"

namespace banyan::node {

using config::EvictionPolicy;

namespace {

constexpr unsigned kKeysBetweenLooks = 16;  // at the clock, and at the memory in use
constexpr unsigned kDatabasesAtOnce = 16;
constexpr int kSamplesMax = 64;
constexpr std::size_t kValueSamples = 5;       // elements that tell how large a collection is
constexpr Duration kRestBetweenSlices = 50us;  // between slices, at least a turn of the loop
// So much of the backlog does not count, so that its first replica costs a small cache no keys.
constexpr std::size_t kFreeBacklogBytes = 1024 * 1024;

// How long one step may take: from nothing to 0.5 ms, then to two minutes, as in Redis.
Instant step_end(Instant now, int tenacity) {
  if (tenacity <= 10) return now + tenacity * 50us;
  if (tenacity >= 100) return Instant::max();
  return now + Duration(static_cast<std::int64_t>(500 * std::pow(1.15, tenacity - 10)));
}

}  // namespace

Eviction::Eviction(Node& node, unsigned workers)
    : node_(node),
      machine_{.memory = static_cast<std::int64_t>(node.env().process_stats().total_memory_bytes)} {
  for (unsigned w = 0; w < workers; ++w) shares_.emplace_back(node.keyspace().database_count());
}

void Eviction::on_settings(const DiskAccount& disk) {
  if (std::exchange(machine_.files, files()) != files()) machine_.disk = MemoryBudget::kUnknown;
  machine_.disk_size = disk.size();
  machine_.disk = disk_room(disk);
  budget_ = memory_budget(settings(), machine_);
  const std::int64_t limit = budget_.limit;
  // Stubs that take the place of values leave the allocator's pages partly empty.
  const bool is_guarded =
      settings().is_automatic || settings().budget_bytes != 0 || settings().disk_bytes != 0;
  guard_.set_total(is_guarded ? budget_.total : 0, limit);
  const auto workers = static_cast<std::int64_t>(shares_.size());
  deletion_ = resp::by_server(settings().lazy_eviction ? "UNLINK" : "DEL");
  reserve_ = std::min<std::int64_t>(limit / 1024, 16 * 1024);
  allowance_max_ = (limit == 0 && guard_.is_on() ? budget_.total : limit) / 256 / workers;
  for (Share& share : shares_) share.pool.clear();  // another policy has other scores
  for (const auto& worker : node_.workers()) {
    worker->dispatcher().memory().limit(limit != 0 || guard_.is_on());
    commands::Context& context = worker->dispatcher().context();
    context.memory_limit = limit == 0 ? SIZE_MAX : static_cast<std::size_t>(limit);
    context.lfu = settings().policy == EvictionPolicy::volatile_lfu ||
                  settings().policy == EvictionPolicy::allkeys_lfu;
    context.lrm = settings().policy == EvictionPolicy::volatile_lrm ||
                  settings().policy == EvictionPolicy::allkeys_lrm;
    context.lfu_decay_minutes = static_cast<std::uint32_t>(settings().lfu_decay_time.count());
    context.lfu_log_factor = settings().lfu_log_factor;
  }
}

Machine::Files Eviction::files() const {
  const config::Persistence& saving = node_.settings().persistence;
  if (saving.append_only) return Machine::Files::append_only;
  if (!saving.save_points.empty()) return Machine::Files::snapshots;
  return has_replicated_ ? Machine::Files::transfers : Machine::Files::none;
}

bool Eviction::has_disk_changed(const DiskAccount& disk) const {
  return files() != machine_.files || disk.size() != machine_.disk_size ||
         disk_room(disk) != machine_.disk;
}

// Other programs may fill the disk for a moment. That stops the growth of the data, but costs keys
// only when a snapshot has failed for it.
std::int64_t Eviction::disk_room(const DiskAccount& disk) const {
  const std::int64_t before = machine_.disk;
  std::int64_t room = disk.room();
  if (!settings().is_automatic || room == 0) return room;
  const auto all_copies_of = [&](std::int64_t bytes) {
    const double copies = copies_on_disk(settings(), {.disk = room, .files = machine_.files});
    return static_cast<std::int64_t>(copies * static_cast<double>(bytes));
  };
  room += all_copies_of(disk.saving());
  if (room < before && !disk.is_too_small())
    room = std::clamp(all_copies_of(counted_bytes()), room, before);
  return std::abs(room - before) > before / 32 ? room : before;
}

Loans Eviction::loans(std::int64_t clients_bytes, const Loans& present) const {
  if (!settings().is_automatic || budget_.total == MemoryBudget::kUnknown) return {};
  const auto allocated = static_cast<std::int64_t>(node_.env().allocated_bytes());
  const Loans wanted = loans_of(budget_,
                                {.allocated = allocated,
                                 .resident = std::max(guard_.occupied_bytes(), allocated),
                                 .clients = clients_bytes,
                                 .interpreters = static_cast<std::int64_t>(interpreter_bytes())},
                                std::ssize(shares_));
  const auto is_near = [](std::int64_t a, std::int64_t b) { return std::abs(a - b) <= b / 32; };
  return is_near(wanted.clients, present.clients) && is_near(wanted.script, present.script)
             ? present
             : wanted;
}

void Eviction::on_new_limit() {
  const std::int64_t limit = budget_.limit;
  if (limit == 0) return;
  if (const std::int64_t more = excess(); more > 0)
    node_.logger().warning(
        "The new maxmemory of {} is below the {} in use. Depending on "
        "maxmemory-policy, the server will evict keys or refuse writes.",
        memory_text(limit), memory_text(limit + more));
  stop();
  next_slice_ = node_.env().main_loop().call_after(kRestBetweenSlices, [this] { run_slice(); });
}

bool Eviction::is_volatile() const {
  const EvictionPolicy policy = settings().policy;
  return policy == EvictionPolicy::volatile_lru || policy == EvictionPolicy::volatile_lfu ||
         policy == EvictionPolicy::volatile_random || policy == EvictionPolicy::volatile_ttl ||
         policy == EvictionPolicy::volatile_lrm;
}

bool Eviction::is_forbidden() const {
  return settings().policy == EvictionPolicy::no_eviction || node_.policy().imports;
}

bool Eviction::is_random() const {
  return (settings().policy == EvictionPolicy::allkeys_random ||
          settings().policy == EvictionPolicy::volatile_random) &&
         !has_common_order_;
}

// A replica that is loading its primary's data holds both old and new: that is no reason to evict.
bool Eviction::is_in_charge(Instant now) const {
  const dispatch::Policy& policy = node_.policy();
  if (policy.loading || policy.pause != dispatch::PauseKind::none) return false;
  if (policy.is_replica) return !node_.settings().replication.ignore_maxmemory && policy.link_is_up;
  return !policy.lease.is_over(now);
}

std::int64_t Eviction::excess() const {
  const std::uint64_t used = node_.env().allocated_bytes();
  node_.metrics().note_used_bytes(used);
  std::int64_t excess = static_cast<std::int64_t>(used) - budget_.limit + guard_.reduction();
  // The policy then begins a little below the limit, so that writers need not wait for the disk.
  if (DataDisk& disk = node_.data_disk(); disk.spiller().helps())
    excess += budget_.limit / 20 - disk.segments().room();
  if (excess <= 0) return excess;
  const std::int64_t counted =
      excess - bytes_being_freed() - static_cast<std::int64_t>(bytes_not_counted());
  if (counted <= 0) return counted;
  // Another thread may have freed megabytes of what is not counted between the two readings.
  return counted - static_cast<std::int64_t>(used - std::min(used, node_.env().allocated_bytes()));
}

std::int64_t Eviction::bytes_being_freed() const {
  return node_.metrics().bytes_to_free + static_cast<std::int64_t>(node_.search().passing_bytes());
}

std::uint64_t Eviction::bytes_not_counted() const {
  const HistoryObserver* const site = node_.log_history().observer();
  const log::Figures log = node_.log().figures();
  return std::min(log.all_bytes(), log.bytes_beyond_backlog() + kFreeBacklogBytes) +
         node_.keyspace().snapshots().memory()->bytes() + interpreter_bytes() +
         compressors_->bytes() + node_.shared().receipts.memory_bytes() +
         node_.search().query_bytes() + (site ? site->memory_bytes() : 0);
}

std::int64_t Eviction::counted_bytes() const {
  const std::uint64_t not_counted = bytes_not_counted(), used = node_.env().allocated_bytes();
  return static_cast<std::int64_t>(used - std::min(not_counted, used));
}

// Without a limit on the data, a build may go on until the process is short of memory.
std::pair<std::int64_t, std::int64_t> Eviction::usage_for_builds() const {
  const std::int64_t program = std::min(MemoryBudget::kProgramBytes * 3 / 4, budget_.total / 4);
  std::int64_t limit = (budget_.total / 10 * 9 - program) / 11 * 10;
  if (budget_.limit != 0 &&
      !(node_.policy().is_replica && node_.settings().replication.ignore_maxmemory))
    limit = std::min(limit, budget_.limit);
  // Both figures fall while an index is freed. In this order, their difference is never too low.
  const std::int64_t counted = counted_bytes();
  return {counted - static_cast<std::int64_t>(node_.search().passing_bytes()), limit};
}

std::size_t Eviction::room_for_queries() const {
  const auto others =
      static_cast<std::int64_t>(node_.env().allocated_bytes() - node_.search().query_bytes());
  return static_cast<std::size_t>(std::max(budget_.spare(others), budget_.transit_min()));
}

std::uint64_t Eviction::interpreter_bytes() const {
  std::uint64_t bytes = 0;
  for (const auto& worker : node_.workers()) bytes += worker->dispatcher().scripts().memory_bytes();
  return bytes;
}

bool Eviction::make_room(dispatch::Dispatcher& dispatcher) {
  DataDisk& disk = node_.data_disk();
  if (!disk.is_in_use()) return admit(dispatcher, allowance_max_);
  const std::int64_t bytes = disk.spiller().on_demand(dispatcher.worker());
  const bool is_admitted = admit(dispatcher, std::min(bytes, allowance_max_));
  if (bytes == 0) dispatcher.memory().limit(true);  // the policy may apply when the writers go on
  return is_admitted;
}

bool Eviction::admit(dispatch::Dispatcher& dispatcher, std::int64_t allowance_max) {
  dispatch::MemoryAllowance& allowance = dispatcher.memory();
  const Loop& loop = node_.workers()[dispatcher.worker()]->loop();
  const Instant now = loop.now();
  guard_.look(loop);
  if (is_exhausted(now)) return refuse(allowance, now);
  if (!is_enforced(now)) {
    allowance.renew(allowance_max);
    return true;
  }
  const std::int64_t excess = this->excess();
  Round round;
  if (excess > 0) round = evict(dispatcher, excess);
  note(round.outcome, now);
  switch (round.outcome) {
    case Outcome::done:
      allowance.renew(excess > 0 ? reserve_
                                 : std::min(-excess / static_cast<std::int64_t>(shares_.size()),
                                            allowance_max));
      return true;
    case Outcome::running:
      allowance.renew(round.freed / 2);
      return true;
    case Outcome::failed:
      return refuse(allowance, now);
  }
  return false;
}

bool Eviction::is_full(Instant now) const {
  const bool can_evict = !is_forbidden() && !has_failed_;
  return is_exhausted(now) || (is_enforced(now) && !can_evict && excess() > 0);
}

Eviction::Reached Eviction::nearest_limit() const {
  const bool is_budget =
      guard_.is_exhausted() || (guard_.reduction() > 0 && excess() <= guard_.reduction());
  return is_budget ? Reached::budget : Reached::maxmemory;
}

Eviction::Reached Eviction::reached_limit(Instant now) const {
  if (is_full(now)) return nearest_limit();
  return now < refused_at_.load() + 10s ? refused_for_.load() : Reached::none;
}

// Returns what make_room() then returns.
bool Eviction::refuse(dispatch::MemoryAllowance& allowance, Instant now) {
  allowance.limit(true);  // it is spent, however much this worker frees
  if (now >= refused_at_.load(std::memory_order_relaxed) + 100ms) {
    refused_for_ = nearest_limit();
    refused_at_ = now;
  }
  return false;
}

// The keys of these slots cannot be evicted until the move is complete.
Result<> Eviction::admit_import(dispatch::Dispatcher& dispatcher) {
  const Instant now = node_.workers()[dispatcher.worker()]->loop().now();
  Instant& admitted_at = shares_[dispatcher.worker()].import_admitted_at;
  if (admitted_at == now) return {};
  const bool has_limit = budget_.limit != 0;
  DataDisk& disk = node_.data_disk();
  const bool has_room =
      has_limit ? (!is_forbidden() && !has_failed_) ||
                      (disk.spiller().helps() ? excess() < -budget_.limit / 100
                                              : counted_bytes() < budget_.limit / 100 * 99)
                : budget_.spare(counted_bytes()) > 0 && !guard_.is_short();
  if (has_room) admitted_at = now;
  if (has_room) return {};
  return fail(Errc::custom,
              fmt::format("OOM The target has no room for the slots within its {} of {}.",
                          has_limit ? "maxmemory" : "memory-budget",
                          memory_text(has_limit ? budget_.limit : budget_.total)));
}

void Eviction::tick() {
  guard_.tick();
  has_replicated_ |= node_.policy().is_replica || node_.policy().has_replicas.load();
  report_limit();
  if (next_slice_ == TimerId::none) run_slice();
  if (!std::exchange(keeps_common_order_, false) && next_slice_ == TimerId::none)
    has_common_order_ = false;
}

// A cache is at its limit all the time, so a state is logged again only after a long pause in it.
void Eviction::report_limit() {
  const Instant now = node_.env().main_loop().now();
  const auto begins = [now](bool holds, Instant& quiet_until) {
    return holds && std::exchange(quiet_until, now + 10min) <= now;
  };
  if (begins(has_evicted_.exchange(false), evicting_until_))
    node_.logger().notice(
        "The memory limit of {} is reached, so this server evicts keys as maxmemory-policy "
        "specifies.",
        memory_text(budget_.limit));
  if (begins(has_failed_, refusing_until_))
    node_.logger().warning(
        "The memory limit of {} is reached and no key may be evicted, so this server refuses "
        "writes "
        "that need memory. Delete data, raise maxmemory, or change maxmemory-policy.",
        memory_text(budget_.limit));
}

void Eviction::use_common_order() { has_common_order_ = keeps_common_order_ = true; }

void Eviction::run_slice() {
  next_slice_ = TimerId::none;
  Worker& main = node_.main_worker();
  const Worker::Inside inside(main);
  if (!is_enforced(main.loop().now())) return note(Outcome::done, main.loop().now());
  Round round;
  if (const std::int64_t excess = this->excess(); excess > 0)
    round = evict(main.dispatcher(), excess);
  note(round.outcome, main.loop().now());
  if (round.outcome == Outcome::running)
    next_slice_ = main.loop().call_after(kRestBetweenSlices, [this] { run_slice(); });
}

void Eviction::note(Outcome outcome, Instant now) {
  const bool has_failed = outcome == Outcome::failed;
  if (has_failed_.load(std::memory_order_relaxed) != has_failed) has_failed_ = has_failed;
  const std::int64_t now_us = now.time_since_epoch().count();
  const bool was_exceeded = exceeded_since_us_.load(std::memory_order_relaxed) != 0;
  if (was_exceeded == (outcome != Outcome::done)) return;
  if (!was_exceeded) {
    exceeded_since_us_ = now_us;
  } else if (const std::int64_t since = exceeded_since_us_.exchange(0); since != 0) {
    exceeded_total_us_ += now_us - since;
  }
}

Eviction::Exceeded Eviction::exceeded(Instant now) const {
  const std::int64_t since = exceeded_since_us_;
  const Duration present = since == 0 ? Duration{0} : now.time_since_epoch() - Duration(since);
  return {.total = Duration(exceeded_total_us_) + present, .present = present};
}

Eviction::Round Eviction::evict(dispatch::Dispatcher& dispatcher, std::int64_t excess) {
  if (is_forbidden() && dispatcher.context().site == nullptr) return {.outcome = Outcome::failed};
  const Loop& loop = node_.workers()[dispatcher.worker()]->loop();
  const Instant end = step_end(loop.precise_now(), settings().eviction_tenacity);
  const Ticks began = read_ticks();
  Share& share = shares_[dispatcher.worker()];
  Round round;
  std::int64_t to_free = excess + reserve_;
  for (unsigned keys = 1; to_free > 0; ++keys) {
    const std::int64_t hidden = reclaim_hidden(dispatcher);
    const std::int64_t freed =
        hidden != 0 || is_forbidden() ? hidden : evict_one(dispatcher, share);
    if (freed == 0) {
      if (this->excess() > 0) round.outcome = Outcome::failed;
      break;
    }
    if (hidden == 0 && !has_evicted_.load(std::memory_order_relaxed)) has_evicted_ = true;
    round.freed += freed;
    to_free -= freed;
    if (keys % kKeysBetweenLooks != 0) continue;
    // Others may have freed memory. What clients are told of these deletions takes some until it is
    // sent: that is no reason to evict more.
    to_free = std::min(to_free, this->excess() + reserve_);
    if (loop.precise_now() < end) continue;
    if (to_free > reserve_) round.outcome = Outcome::running;
    break;
  }
  if (dispatch::SlowCommands* slow = node_.shared().slow_commands)
    slow->on_slow_event(dispatcher.worker(), "eviction-cycle", read_ticks() - began,
                        dispatcher.context().now);
  return round;
}

// An active site keeps expired data while another site may renew them. They go first, under every
// policy. Returns how much that freed; 0 when there are none.
std::int64_t Eviction::reclaim_hidden(dispatch::Dispatcher& dispatcher) {
  if (dispatcher.context().site == nullptr || node_.policy().is_replica || node_.policy().imports)
    return 0;
  const ThreadMemory thread = node_.env().thread_memory();
  const std::int64_t before = thread.bytes();
  if (!node_.active_expiry().reclaim(*node_.workers()[dispatcher.worker()])) return 0;
  return std::max<std::int64_t>(before - thread.bytes(), 1);
}

// Returns how much that freed; 0 when no key may go.
std::int64_t Eviction::evict_one(dispatch::Dispatcher& dispatcher, Share& share) {
  constexpr int kTriesMax = 100;  // candidates may all have been used or deleted since
  for (int tries = 0; tries < kTriesMax; ++tries) {
    const bool has_enough = is_random() && !share.pool.empty();
    if (!has_enough && !gather(dispatcher.context(), share)) return 0;
    while (!share.pool.empty())
      if (const std::int64_t freed = remove(dispatcher, share.pool.take_best())) return freed;
  }
  return 0;
}

bool Eviction::gather(commands::Context& context, Share& share) {
  store::Keyspace& keyspace = node_.keyspace();
  const dispatch::Routes& routes = node_.shared().routes;
  // Keys of an imported slot are still those of the node that they come from.
  const auto may_use = [&](std::uint32_t table) {
    return !routes.is_on() || routes.is_ours(table);
  };
  const std::size_t samples =
      is_random()
          ? 1
          : static_cast<std::size_t>(has_common_order_ ? kSamplesMax
                                                       : std::min(settings().samples, kSamplesMax));
  unsigned sampled = 0;
  for (unsigned i = 0; i < keyspace.database_count() && sampled < kDatabasesAtOnce; ++i) {
    if (++share.database >= keyspace.database_count()) share.database = 0;  // spares a division
    if (!keyspace.database(share.database).is_open()) continue;
    const bool any = share.pool.gather(
        keyspace, {.database = share.database, .keys = samples, .only_expiring = is_volatile()},
        context.rng, may_use, [&](const store::Entry& entry) { return score(entry, context); });
    sampled += any ? 1 : 0;
  }
  return sampled != 0;
}

std::uint64_t Eviction::score(const store::Entry& entry, commands::Context& context) const {
  // Evicting a stub frees little memory, and a disk that fails takes no other value in its place.
  if (entry.is_cold() && node_.data_disk().spiller().is_failing()) [[unlikely]]
    return 0;
  // These scores lie between those of LFU and the others, so the pool need not be cleared.
  if (has_common_order_.load(std::memory_order_relaxed)) [[unlikely]]
    return hash_bytes(entry.key(), {0x9e3779b97f4a7c15, 0xc2b2ae3d27d4eb4f}) >> 1;
  switch (settings().policy) {
    case EvictionPolicy::volatile_lrm:
    case EvictionPolicy::allkeys_lrm:
    case EvictionPolicy::volatile_lru:
    case EvictionPolicy::allkeys_lru: {
      // When it was last used, not for how long it has not been: a candidate may wait in the pool.
      const auto now_s = static_cast<std::uint64_t>(context.now / 1000);
      return ~(now_s - ((now_s - entry.access()) & 0xffffff));
    }
    case EvictionPolicy::volatile_lfu:
    case EvictionPolicy::allkeys_lfu:
      return 255 - commands::lfu_decayed(entry.access(), context.now, context.lfu_decay_minutes);
    case EvictionPolicy::volatile_ttl:
      return ~static_cast<std::uint64_t>(entry.expiry());
    case EvictionPolicy::volatile_random:
    case EvictionPolicy::allkeys_random:
    case EvictionPolicy::no_eviction:
      break;
  }
  return context.rng.next();
}

// Returns how much that freed; 0 when the key has gone, or has been used since it was looked at.
std::int64_t Eviction::remove(dispatch::Dispatcher& dispatcher, const store::Candidate& candidate) {
  const Ticks began = read_ticks();
  commands::Context& context = dispatcher.context();
  std::int64_t freed = 0;
  dispatcher.change(store::lock_of_table(candidate.table), [&] {
    store::Table& table = node_.keyspace().database(candidate.database).table(candidate.table);
    const store::Table::Slot slot = table.find_entry(candidate.bucket, candidate.entry);
    if (!slot || (is_volatile() && !slot.entry()->has_expiry()) ||
        (!is_random() && score(*slot.entry(), context) < candidate.score))
      return;
    store::Entry* const entry = table.remove(slot);
    ++context.counters.evicted;
    commands::Database database(context, candidate.database);
    context.effects.before({deletion_, entry->key()});
    database.notify({.text = entry->key()}, commands::EventKind::evicted, "evicted");
    dispatcher.log_effects(candidate.database);
    freed = static_cast<std::int64_t>(entry->memory_bytes(kValueSamples));
    if (entry->is_cold() && node_.data_disk().spiller().helps()) freed += entry->cold().place.size;
    database.dispose(entry);
  });
  const Ticks took = read_ticks() - began;
  dispatch::SlowCommands* const slow = node_.shared().slow_commands;
  if (slow != nullptr && took >= node_.shared().slow_ticks.load(std::memory_order_relaxed))
    slow->on_slow_event(dispatcher.worker(), "eviction-del", took, context.now);
  return freed;
}

}  // namespace banyan::node
