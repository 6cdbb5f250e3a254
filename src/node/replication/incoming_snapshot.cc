#include "node/replication/incoming_snapshot.h"

#include <fmt/core.h>

#include "base/amounts.h"
#include "node/clients/metrics.h"
#include "node/storage/eviction.h"
#include "node/storage/stream_databases.h"

namespace banyan::node {

IncomingSnapshot::IncomingSnapshot(Node& node, const DataLoader::Options& options, bool may_fit)
    : node_(node),
      transit_(node.transit()),
      options_(options),
      old_bytes_(static_cast<std::int64_t>(node.env().allocated_bytes()) -
                 static_cast<std::int64_t>(node.metrics().startup_bytes())),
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
  way_ = may_fit_ && transit_.has_room_for_copy(old_bytes_, expected) ? Way::beside : Way::spooled;
  if (way_ == Way::beside) return true;
  node_.logger().notice(
      "The primary's data of about {} do not fit beside the {} of this replica within "
      "memory-budget. The snapshot is therefore stored on disk and checked before it is loaded.",
      memory_text(expected), memory_text(old_bytes_));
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
  Spool& spool = transit_.spool();
  if (is_spooled() && !spool.trouble().empty())
    return fail(fmt::format("its data do not fit beside the old ones within memory-budget, and {}",
                            spool.trouble()));
  if (open_.size() + bytes.size() >= Spool::kParcelBytes && !open_.empty())
    parcels_.push_back(is_spooled() ? spool.store(std::exchange(open_, {}))
                                    : spool.keep(std::exchange(open_, {})));
  open_.reserve(Spool::kParcelBytes - 1);
  open_ += bytes;
  return {};
}

Result<> IncomingSnapshot::check_room() {
  constexpr std::uint64_t kBytesBetweenChecks = 256UL * 1024;
  if (bytes_ < next_check_) return {};
  next_check_ = bytes_ + kBytesBetweenChecks;
  const auto allocated = static_cast<std::int64_t>(node_.env().allocated_bytes());
  const std::int64_t needed =
      is_spooled() ? static_cast<std::int64_t>(loader_->checked_bytes()) : allocated - old_bytes_;
  if (const std::int64_t budget = node_.eviction().budget().total;
      needed > budget && node_.eviction().guard().is_on())
    return fail(
        fmt::format("its data alone need more than the memory-budget of {}", memory_text(budget)));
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

Result<> IncomingSnapshot::finish() {
  TRY_DO(parser_->finish());
  const DataLoader::Origin& origin = loader_->origin();
  if (origin.has_stream_db) return {};
  return std::unexpected(lacks_database(static_cast<std::uint64_t>(origin.stream_db),
                                        node_.keyspace().database_count()));
}

void IncomingSnapshot::begin_loading() {
  CHECK(is_spooled());
  loading_since_ = node_.env().main_loop().now();
  parcels_.push_back(transit_.spool().keep(std::exchange(open_, {})));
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
