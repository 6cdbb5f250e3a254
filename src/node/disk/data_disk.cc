#include "node/disk/data_disk.h"

#include <fmt/format.h>

#include "base/amounts.h"
#include "commands/cold_record.h"
#include "node/clients/worker.h"

namespace banyan::node {

using dispatch::Promotion;

DataDisk::DataDisk(Node& node, Spiller::FindLevel find_level)
    : node_(node),
      segments_(std::make_shared<Segments>(node.env())),
      spiller_(node, *segments_, std::move(find_level)),
      health_(node, *segments_),
      compaction_(node.env(), node.keyspace(), *segments_,
                  [this](const store::ColdRead& read) { health_.note_failure(read); }) {}

Result<> DataDisk::check(const config::Settings& settings) const {
  const std::int64_t share = settings.memory.disk_bytes;
  if (share == 0) return {};
  if (share < kDataDiskBytesMin)
    return fail(
        fmt::format("data-disk-size must be 0, or at least {}.", memory_text(kDataDiskBytesMin)));
  if (!settings.replication.active.name.empty())
    return fail("An active site cannot keep values on disk, so data-disk-size must be 0.");
  if (node_.env().files().disk_space(settings.persistence.directory).size == 0)
    return fail(
        "data-disk-size needs a 'dir' that is on a disk and can be written. The files of a tmpfs "
        "would take memory.");
  return {};
}

void DataDisk::on_settings(std::int64_t memory_limit) {
  const config::Settings& settings = node_.settings();
  if (settings.memory.disk_bytes == 0 && !is_in_use()) return;
  if (figures_.empty()) figures_ = std::vector<Figures>(node_.workers().size());
  node_.shared().cold_disk = this;
  if (std::exchange(memory_limit_, memory_limit) != memory_limit) spiller_.forget_findings();
  is_eager_ = settings.memory.disk_is_eager;
  segments_->set_limits(settings.memory.disk_bytes, memory_limit);
  recent_misses_.resize(memory_limit);
}

void DataDisk::tick() {
  if (!is_in_use()) return;
  segments_->release_unused();
  if (std::vector<store::ColdRead> again = health_.tick(); !again.empty())
    fetch(0, std::move(again), Promotion::always, nullptr);
  const store::ColdTotals& totals = segments_->totals();
  spiller_.tick(health_.hangs(), totals.written_bytes);
  compaction_.consider(memory_limit_);
  recent_misses_.fit(memory_limit_, totals.live_bytes / std::max<std::int64_t>(totals.values, 1));
  note_level();
  const Instant now = node_.env().main_loop().now();
  if (status() != "full" || std::exchange(next_full_warning_, now + 10min) > now) return;
  node_.logger().warning(
      "The values on disk have reached {}, which is what a data-disk-size of {} can hold. From now "
      "on maxmemory-policy applies.",
      memory_text(totals.live_bytes.load()), memory_text(segments_->share()));
}

bool DataDisk::work() {
  constexpr int kStepsMax = 32;
  const bool spills_on = spiller_.on_turn();
  if (spiller_.holds_writers()) compaction_.consider(memory_limit_);
  if (!compaction_.is_running()) return spills_on;
  const Loop& loop = node_.env().main_loop();
  const Instant end = loop.precise_now() + 200us;
  for (int steps = 0; compaction_.step(); ++steps)
    if (steps == kStepsMax || loop.precise_now() >= end) return true;
  return spills_on;
}

void DataDisk::note_level() {
  const MemoryLevel level = spiller_.level();
  is_memory_plentiful_ = level.limit == 0 || level.used < level.limit / 5 * 4;
  is_memory_full_ = level.limit != 0 && level.used > level.limit / 50 * 49;
}

// ---- Reading.

Result<> DataDisk::admit_fetch() const {
  return health_.hangs() ? std::unexpected(DiskHealth::hang_error()) : Result<>();
}

// The margin lets a consumer empty one cold list after the other while producers are refused.
bool DataDisk::is_overfull() const {
  if (spiller_.helps()) return false;
  const MemoryLevel level = spiller_.level();
  return level.limit != 0 && level.used > level.limit / 10 * 11;
}

std::size_t DataDisk::fetch_bytes_max() const {
  constexpr std::int64_t kLeast = 4L * 1024 * 1024, kMost = 64L * 1024 * 1024;
  return static_cast<std::size_t>(
      memory_limit_ == 0 ? kMost : std::clamp(memory_limit_ / 16, kLeast, kMost));
}

std::size_t DataDisk::bytes_in_flight_max() const {
  return fetch_bytes_max() / 2 / node_.workers().size();
}

void DataDisk::fetch(unsigned worker, std::vector<store::ColdRead> reads, Promotion promotion,
                     OnRead done) {
  Worker& home = *node_.workers()[worker];
  auto on_end = [this, worker, promotion, began = home.loop().precise_now(),
                 done = std::move(done)](ColdReads& ended) mutable {
    const Worker::Inside inside(*node_.workers()[worker]);
    const bool is_for_client = promotion <= Promotion::if_room;
    Figures& figures = figures_[worker];
    if (is_for_client) {
      figures.misses += ended.reads().size();
      ++figures.waits;
      figures.wait_us +=
          static_cast<std::uint64_t>((node_.workers()[worker]->loop().precise_now() - began) / 1us);
    }
    on_read(worker, ended.reads(), promotion);
    if (done) done(std::move(ended.reads()));
  };
  const std::size_t width = promotion == Promotion::lasting ? kFetchWidth / 4 : kFetchWidth;
  ColdReads::make(node_.env(), std::move(reads), width)->start(home.loop(), std::move(on_end));
}

void DataDisk::promote_now(std::vector<store::ColdRead> reads) {
  const std::shared_ptr<ColdReads> all =
      ColdReads::make(node_.env(), std::move(reads), kFetchWidth);
  all->start_threads();
  all->finish();
  on_read(0, all->reads(), Promotion::always);
}

void DataDisk::on_read(unsigned worker, std::span<const store::ColdRead> reads,
                       Promotion promotion) {
  constexpr std::int64_t kBytesBetweenDemands = 64L * 1024;
  Figures& figures = figures_[worker];
  for (const store::ColdRead& read : reads) {
    if (!read.record) health_.note_failure(read);
    if (!read.record || !promote(worker, read, promotion)) continue;
    ++figures.promotions;
    figures.promoted_bytes += read.value.place.size;
    // The sweep might take back a value that a replica has just brought in for its next write.
    if (figures.promoted_bytes < kBytesBetweenDemands || promotion == Promotion::always) continue;
    figures.promoted_bytes = 0;
    (void)spiller_.on_demand(worker);
    note_level();
  }
}

bool DataDisk::promote(unsigned worker, const store::ColdRead& read, Promotion promotion) {
  if (promotion == Promotion::never || (is_memory_full_ && promotion != Promotion::always))
    return false;
  store::Keyspace& keyspace = node_.keyspace();
  const store::Key key = keyspace.key(read.key);
  if (promotion == Promotion::if_repeated && (is_eager_ || !is_memory_plentiful_) &&
      !recent_misses_.note(key.hash))
    return false;
  keyspace.lock(store::Keyspace::lock_of(key));
  store::Table& table = keyspace.table(read.database, key);
  const store::Table::Slot slot = table.find(key.text, key.hash);
  const bool is_unchanged = slot && read.is_for(*slot.entry());
  if (is_unchanged) {
    const values::EncodingLimits& limits = node_.workers()[worker]->dispatcher().context().limits;
    table.exchange(slot, commands::load_cold_record(*slot.entry(), *read.record, limits).release());
    if (promotion == Promotion::lasting) protect(*slot.entry());
  }
  keyspace.unlock(store::Keyspace::lock_of(key));
  return is_unchanged;
}

// ---- For tests.

void DataDisk::before_commands() {
  if (is_eager_) spill_all();
}

void DataDisk::spill_all() {
  Sweep sweep(node_.keyspace(), *segments_);
  while (!sweep.step(Sweep::Spills::small_ones_too).spillable_bytes)
    if (segments_->is_behind()) (void)segments_->write_next();
  segments_->flush();
}

// ---- INFO.

Bytes DataDisk::status() const {
  if (health_.watch().state() != storage::DiskWatch::State::works) return "hanging";
  if (health_.has_damage()) return "damaged";
  if (segments_->share() == 0) return "off";
  if (spiller_.is_failing()) return "unwritable";
  if (segments_->room() < segments_->share() / 100) return "full";
  if (memory_limit_ == 0) return "no-maxmemory";
  return spiller_.finds_little() ? "few-values" : "ok";
}

std::string DataDisk::info() const {
  if (!is_in_use()) return {};
  std::uint64_t misses = 0, waits = 0, wait_us = 0, promotions = 0;
  for (const Figures& figures : figures_) {
    misses += figures.misses;
    waits += figures.waits;
    wait_us += figures.wait_us;
    promotions += figures.promotions;
  }
  const store::ColdTotals& totals = segments_->totals();
  return fmt::format(
      "data_disk_status:{}\r\ndata_disk_ok:{:d}\r\ndata_disk_size:{}\r\ndata_disk_capacity:{}\r\n"
      "data_disk_movable_memory:{}\r\n"
      "data_disk_values:{}\r\ndata_disk_value_bytes:{}\r\ndata_disk_file_bytes:{}\r\n"
      "data_disk_misses:{}\r\ndata_disk_waits:{}\r\ndata_disk_wait_usec:{}\r\n"
      "data_disk_blocking_reads:{}\r\ndata_disk_failed_reads:{}\r\ndata_disk_promotions:{}\r\n"
      "data_disk_read_bytes:{}\r\ndata_disk_written_bytes:{}\r\ndata_disk_compacted_bytes:{}\r\n"
      "data_disk_write_pauses:{}\r\n",
      status(), status() == "ok", segments_->share(), capacity_of_disk(segments_->share()),
      spiller_.movable_bytes(), totals.values.load(), totals.live_bytes.load(),
      segments_->file_bytes(), misses, waits, wait_us, totals.blocking_reads.load(),
      health_.failed_reads(), promotions, totals.read_bytes.load(), totals.written_bytes.load(),
      compaction_.moved_bytes(), spiller_.holds());
}

}  // namespace banyan::node
