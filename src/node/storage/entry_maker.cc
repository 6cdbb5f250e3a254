#include "node/storage/entry_maker.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "commands/lfu.h"
#include "data/persist/values.h"
#include "node/storage/courtesy.h"

namespace banyan::node {

namespace {

// A loading thread offers its processor to other programs about every 100 µs.
constexpr std::size_t kKeysPerTurn = 256, kLocksPerTurn = 8;

// Returns the memory that an entry takes, which was made since `thread` counted `before`. The
// entry's own figure leaves out what the allocator rounds up, which can be a quarter.
std::size_t measured_bytes(const store::Entry& entry, const ThreadMemory& thread,
                           std::int64_t before) {
  constexpr std::size_t kPaddedFrom = 16 * 1024, kPadding = 4096;  // as jemalloc does
  if (!thread.is_counted()) return entry.memory_bytes();
  const auto bytes = static_cast<std::size_t>(std::max<std::int64_t>(thread.bytes() - before, 0));
  return bytes + (bytes >= kPaddedFrom ? kPadding : 0);
}

}  // namespace

EntryMaker::EntryMaker(const store::Keyspace& keyspace, const Options& options)
    : keyspace_(keyspace), options_(options) {
  for (unsigned i = 0; i < keyspace_.database_count(); ++i)
    content_.push_back(keyspace_.make_table_set_apart());
  if (options.disk != nullptr && options.disk->segments().share() != 0) {
    spiller_ = std::make_unique<LoadSpiller>(*options.disk);
    disk_room_ = capacity_of_disk(options.disk->segments().share());
  }
  yard_->maker = this;
  yard_->idle = options_.helpers;
}

EntryMaker::~EntryMaker() {
  std::unique_lock lock(yard_->lock);
  yard_->maker = nullptr;
  yard_->waiting.clear();
  yard_->is_run_done.wait(lock, [&] { return yard_->runs_under_way == 0; });
}

Result<> EntryMaker::add(std::size_t database, const persist::RdbKey& key) {
  const std::size_t size = key.key.size() + key.payload.size();
  if (size > kRunBytes || key.large != nullptr) {
    Run alone;
    alone.items.push_back({database, key});
    make(alone);
    return {};
  }
  if (run_ == nullptr || run_->bytes.size() + size > kRunBytes) TRY_DO(pass_run());
  DCHECK(run_->bytes.size() + size <= run_->bytes.capacity());  // or its views would dangle
  const auto keep = [&](Bytes text) {
    run_->bytes += text;
    return Bytes(run_->bytes).substr(run_->bytes.size() - text.size());
  };
  run_->items.push_back({database, key});
  persist::RdbKey& kept = run_->items.back().key;
  kept.key = keep(key.key);
  kept.payload = keep(key.payload);
  if (run_->items.size() % kKeysPerTurn == 0) give_way();
  return {};
}

// Passes the full run to a helper, or makes its entries here; an empty run replaces it.
Result<> EntryMaker::pass_run() {
  std::unique_ptr<Run> run = std::exchange(run_, nullptr);
  if (run != nullptr) run = offer(std::move(run));
  if (run != nullptr) make(*run);
  run_ = run != nullptr ? std::move(run) : take_spare();
  CHECK(run_ != nullptr);
  run_->bytes.clear();
  run_->items.clear();
  const std::lock_guard lock(yard_->lock);
  return error_ ? Result<>(std::unexpected(*error_)) : Result<>();
}

// Null if a helper took the run.
std::unique_ptr<EntryMaker::Run> EntryMaker::offer(std::unique_ptr<Run> run) {
  if (options_.helpers.empty()) return run;
  Loop* helper = nullptr;
  {
    const std::lock_guard lock(yard_->lock);
    if (yard_->waiting.size() == kRunsWaitingMax) return run;
    yard_->waiting.push_back(std::move(run));
    if (yard_->idle.empty()) return nullptr;
    helper = yard_->idle.back();
    yard_->idle.pop_back();
  }
  helper->offload([yard = yard_, helper] { help(yard, helper); }, {});
  return nullptr;
}

std::unique_ptr<EntryMaker::Run> EntryMaker::take_spare() {
  {
    const std::lock_guard lock(yard_->lock);
    if (!yard_->spare.empty()) {
      std::unique_ptr<Run> run = std::move(yard_->spare.back());
      yard_->spare.pop_back();
      return run;
    }
  }
  auto run = std::make_unique<Run>();
  run->bytes.reserve(kRunBytes);
  return run;
}

// Runs on a helper's thread.
void EntryMaker::help(const std::shared_ptr<Yard>& yard, Loop* helper) {
  std::unique_lock lock(yard->lock);
  while (!yard->waiting.empty()) {
    EntryMaker* const maker = yard->maker;  // it waits for the runs under way before it goes
    CHECK(maker != nullptr);
    std::unique_ptr<Run> run = std::move(yard->waiting.front());
    yard->waiting.pop_front();
    ++yard->runs_under_way;
    lock.unlock();
    maker->make(*run);
    lock.lock();
    CHECK(yard->runs_under_way > 0);
    --yard->runs_under_way;
    yard->spare.push_back(std::move(run));
    yard->is_run_done.notify_all();
  }
  yard->idle.push_back(helper);
}

Result<> EntryMaker::finish() {
  if (run_ != nullptr) make(*run_);
  run_.reset();
  std::unique_lock lock(yard_->lock);
  while (!yard_->waiting.empty()) {
    const std::unique_ptr<Run> run = std::move(yard_->waiting.front());
    yard_->waiting.pop_front();
    lock.unlock();
    make(*run);
    lock.lock();
  }
  yard_->is_run_done.wait(lock, [&] { return yard_->runs_under_way == 0; });
  CHECK(yard_->waiting.empty());
  return error_ ? Result<>(std::unexpected(*error_)) : Result<>();
}

EntryMaker::Counts EntryMaker::counts() const {
  const std::lock_guard lock(yard_->lock);
  return {figures_.keys_loaded, figures_.expired.size(), figures_.checked_bytes};
}

// Any thread.
void EntryMaker::make(Run& run) {
  Figures figures;
  Result<> done;
  std::size_t count = 0;
  for (const Item& item : run.items) {
    if (done = make_entry(item, run, figures); !done) break;
    if (++count % kKeysPerTurn == 0) give_way();
  }
  for (std::size_t i = 0; i < kLocks; ++i) {
    if (done && !only_checks_) done = insert(run.made[i], i, figures);
    for (const Made& left : run.made[i])
      if (left.entry != nullptr) store::Entry::destroy(left.entry);
    run.made[i].clear();
    if (i % kLocksPerTurn == 0) give_way();
  }
  if (spiller_ != nullptr && !only_checks_) spiller_->on_inserted(count, content_, locks_);
  const std::lock_guard lock(yard_->lock);
  if (!done && !error_) error_ = std::move(done).error();
  figures_.keys_loaded += figures.keys_loaded;
  figures_.checked_bytes += figures.checked_bytes;
  std::ranges::move(figures.expired, std::back_inserter(figures_.expired));
  std::ranges::move(figures.empty, std::back_inserter(figures_.empty));
  std::ranges::move(figures.corrected, std::back_inserter(figures_.corrected));
}

Result<> EntryMaker::make_entry(const Item& item, Run& run, Figures& figures) const {
  const persist::RdbKey& key = item.key;
  const UnixMs expiry = key.meta.expires_at.value_or(kNoExpiry);
  if (key.meta.expires_at && expiry <= options_.now && !options_.keep_expired) {
    figures.expired.push_back({item.database, std::string(key.key)});
    return {};
  }
  std::string remark;
  const persist::LoadOptions load{.limits = options_.limits,
                                  .now = options_.now,
                                  .keep_expired = options_.keep_expired,
                                  .remark = &remark};
  const ThreadMemory thread =
      only_checks_ && options_.env != nullptr ? options_.env->thread_memory() : ThreadMemory();
  const std::int64_t before = thread.bytes();
  TRY(store::Entry * entry, persist::load_value(key, load));
  if (key.large != nullptr) figures.checked_bytes += key.large->forgotten_bytes();
  if (!remark.empty()) [[unlikely]]
    figures.corrected.push_back(fmt::format("{}: {}", key.key.substr(0, 128), remark));
  if (entry == nullptr) {
    if (persist::has_expiring_fields(key.type)) {
      figures.expired.push_back({item.database, std::string(key.key)});
    } else {
      figures.empty.emplace_back(key.key);
    }
    return {};
  }
  if (expiry != kNoExpiry) entry = store::Entry::with_expiry(entry, expiry);
  const auto clock = static_cast<std::uint32_t>(options_.now / 1000);
  entry->set_access(clock);
  if (options_.lfu) {
    entry->set_access(commands::lfu_minutes(options_.now) << 8 |
                      key.meta.frequency.value_or(commands::kLfuInitial));
  } else if (key.meta.idle_seconds) {
    entry->set_access(clock - static_cast<std::uint32_t>(*key.meta.idle_seconds));
  }
  if (only_checks_)
    figures.checked_bytes += bytes_in_memory(
        item, *entry,
        key.large != nullptr ? entry->memory_bytes() : measured_bytes(*entry, thread, before));
  else if (spiller_ != nullptr)
    entry = spiller_->on_made(static_cast<unsigned>(item.database), entry);
  const store::Key place = keyspace_.key(entry->key());
  run.made[place.table % kLocks].push_back({entry, item.database, place});
  return {};
}

// Returns how much of the `bytes` of an entry that is only checked would stay in memory.
std::size_t EntryMaker::bytes_in_memory(const Item& item, const store::Entry& entry,
                                        std::size_t bytes) const {
  constexpr std::size_t kStubBytes = 40;
  const bool would_spill = spiller_ != nullptr &&
                           spiller_->may_spill_new(static_cast<unsigned>(item.database), entry) &&
                           (disk_room_ -= static_cast<std::int64_t>(entry.memory_bytes())) > 0;
  return would_spill ? kStubBytes + entry.key().size() : bytes;
}

// Inserts many entries at once, so that the cache misses of their buckets overlap.
Result<> EntryMaker::insert(std::vector<Made>& made, std::size_t lock_number, Figures& figures) {
  if (made.empty()) return {};
  const std::lock_guard lock(locks_[lock_number]);
  for (const Made& each : made) table_of(each).prefetch_bucket(each.place.hash);
  for (const Made& each : made) (void)table_of(each).prefetch_entry(each.place.hash);
  for (Made& each : made) {
    DCHECK(each.entry != nullptr);
    const Bytes key = each.place.text;
    if (table_of(each).find(key, each.place.hash))
      return fail(Errc::corrupt,
                  fmt::format("The snapshot contains the key '{}' twice in database {}",
                              key.substr(0, 128), each.database));
    table_of(each).insert(std::exchange(each.entry, nullptr), each.place.hash);
    ++figures.keys_loaded;
  }
  return {};
}

}  // namespace banyan::node
