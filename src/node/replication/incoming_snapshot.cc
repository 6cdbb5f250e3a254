#include "node/replication/incoming_snapshot.h"

#include <fmt/core.h>

#include "base/amounts.h"
#include "node/clients/metrics.h"
#include "node/storage/eviction.h"
#include "node/storage/stream_databases.h"

namespace banyan::node {
namespace {

// Returns what the process would take without data, while it loads a snapshot.
std::int64_t program_bytes(Node& node) {
  constexpr std::int64_t kLoadingBytes = 4 * 1024 * 1024;  // buffers, and the allocator's own
  const ProcessStats memory = node.env().process_stats();
  if (memory.resident_bytes <= memory.allocator_resident_bytes) return 0;  // it cannot be told
  return static_cast<std::int64_t>(memory.resident_bytes - memory.allocator_resident_bytes +
                                   node.metrics().startup_bytes()) +
         kLoadingBytes;
}

}  // namespace

IncomingSnapshot::IncomingSnapshot(Node& node, const DataLoader::Options& options, bool may_fit)
    : node_(node),
      transit_(node.transit()),
      options_(options),
      old_bytes_(static_cast<std::int64_t>(node.env().allocated_bytes()) -
                 static_cast<std::int64_t>(node.metrics().startup_bytes())),
      program_bytes_(program_bytes(node)),
      may_fit_(may_fit) {
  begin_pass();
  loader_->ask_at_first_key([this](auto announced) { return choose_way(announced); });
}

void IncomingSnapshot::begin_pass() {
  parser_.reset();
  loader_ =
      std::make_unique<DataLoader>(node_.keyspace(), options_, node_.log_history().observer());
  parser_ = std::make_unique<persist::RdbLoader>(
      loader_->sink(), persist::RdbLoader::Limits{.verify_checksum = options_.verify_checksum});
}

// Returns whether the loader is to keep the keys.
bool IncomingSnapshot::choose_way(std::optional<std::int64_t> announced_bytes) {
  const std::int64_t expected = announced_bytes.value_or(old_bytes_);
  const Segments& disk = node_.data_disk().segments();
  const bool has_disk_for_both = disk.totals().live_bytes <= std::max(disk.room(), 0L);
  way_ = may_fit_ && has_disk_for_both && transit_.has_room_for_copy(old_bytes_, expected)
             ? Way::beside
             : Way::spooled;
  if (way_ == Way::beside) return true;
  node_.logger().notice(
      "The primary's data of about {} do not fit beside the {} of this replica within "
      "{}. The snapshot is therefore stored on disk and checked before it is loaded.",
      memory_text(expected), memory_text(old_bytes_),
      has_disk_for_both ? "memory-budget" : "data-disk-size");
  return false;
}

Result<> IncomingSnapshot::receive(Bytes bytes) {
  bytes_ += bytes.size();
  TRY_DO(parser_->feed(bytes));
  TRY_DO(check_room());
  if (way_ == Way::beside) {
    parcels_.clear();
    open_.clear();
    return {};
  }
  TRY_DO(check_disk());
  Spool& spool = transit_.spool();
  if (open_.size() + bytes.size() >= Spool::kParcelBytes && !open_.empty())
    parcels_.push_back(is_spooled() ? spool.store(std::exchange(open_, {}))
                                    : spool.keep(std::exchange(open_, {})));
  open_.reserve(Spool::kParcelBytes - 1);
  open_ += bytes;
  return {};
}

Result<> IncomingSnapshot::check_disk() const {
  const std::string& trouble = transit_.spool().trouble();
  if (!is_spooled() || trouble.empty()) return {};
  return fail(
      fmt::format("its data do not fit beside the old ones within memory-budget, and {}", trouble));
}

Result<> IncomingSnapshot::check_budget() const {
  constexpr std::uint64_t kTableBytesPerKey = 16;  // of tables that have just grown
  const std::int64_t needed =
      is_spooled() ? static_cast<std::int64_t>(loader_->checked_bytes() +
                                               loader_->keys_seen() * kTableBytesPerKey)
                   : static_cast<std::int64_t>(node_.env().allocated_bytes()) - old_bytes_;
  const MemoryBudget& budget = node_.eviction().budget();
  if (budget.can_hold(needed, program_bytes_)) return {};
  return fail(fmt::format("its data alone need more than the memory-budget of {} leaves for them",
                          memory_text(budget.total)));
}

// A few bytes of a snapshot can stand for megabytes, so this follows each piece.
Result<> IncomingSnapshot::check_room() {
  TRY_DO(check_budget());
  if (way_ != Way::beside) return {};
  // An estimate that was nearly right is no reason to begin again.
  has_outgrown_room_ = !transit_.has_room_for_copy(old_bytes_, -old_bytes_ / 8);
  if (!has_outgrown_room_) return {};
  return fail(
      "its data do not fit beside the old ones within memory-budget, so the next snapshot will be "
      "stored on disk first");
}

bool IncomingSnapshot::awaits_disk() const {
  const Spool& spool = transit_.spool();
  return is_spooled() && spool.trouble().empty() && !spool.has_caught_up();
}

Result<bool> IncomingSnapshot::secure() {
  constexpr std::size_t kParcelsAtOnce = 64;
  if (!is_spooled()) return true;
  if (verified_->is_running) return false;
  if (!verified_->outcome) return std::unexpected(verified_->outcome.error());
  if (!open_.empty()) parcels_.push_back(transit_.spool().store(std::exchange(open_, {})));
  if (verified_->parcels == parcels_.size()) return true;
  TRY_DO(check_disk());
  if (!parcels_.back()->is_on_disk()) return false;
  std::vector<ParcelPtr> next;
  while (verified_->parcels < parcels_.size() && next.size() < kParcelsAtOnce)
    next.push_back(parcels_[verified_->parcels++]);
  verified_->is_running = true;
  transit_.spool().verify(next, [verified = verified_](Result<> outcome) {
    verified->is_running = false;
    verified->outcome = std::move(outcome);
  });
  return false;
}

Result<> IncomingSnapshot::finish() {
  TRY_DO(parser_->finish());
  // After the second pass the old data are gone, and a refusal would save nothing.
  if (is_spooled() && bytes_loaded_ == 0) TRY_DO(check_budget());
  const DataLoader::Origin& origin = loader_->origin();
  if (origin.has_stream_db) return {};
  return std::unexpected(lacks_database(static_cast<std::uint64_t>(origin.stream_db),
                                        node_.keyspace().database_count()));
}

void IncomingSnapshot::begin_loading() {
  CHECK(is_spooled());
  loading_since_ = node_.env().main_loop().now();
  CHECK(open_.empty() && verified_->parcels == parcels_.size());
  begin_pass();
}

Result<bool> IncomingSnapshot::load_some() {
  CHECK(!parcels_.empty());
  TRY(const Chunk bytes, parcels_.front()->read());
  parcels_.pop_front();
  bytes_loaded_ += bytes->size();
  TRY_DO(parser_->feed(*bytes));
  return parcels_.empty();
}

}  // namespace banyan::node
