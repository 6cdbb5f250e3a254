#include "node/storage/cold_queue.h"

#include <fmt/format.h>

#include "base/packing.h"
#include "commands/cold_record.h"
#include "node/clients/worker.h"
#include "node/disk/data_disk.h"

namespace banyan::node {

void ColdQueue::push(unsigned database, const store::Entry& stub) {
  constexpr std::size_t kParcelBytes = 64UL * 1024;
  const Packed packed{stub.cold(), stub.expiry(), database, stub.access(),
                      static_cast<std::uint32_t>(stub.key().size())};
  const std::lock_guard lock(mutex_);
  pins_.try_emplace(packed.value.place.segment, *packed.value.place.segment);
  if (open_.size() + sizeof packed + packed.key_size >= kParcelBytes && !open_.empty())
    parcels_.push_back(spool_.keep(std::exchange(open_, {})));
  pack_fixed(open_, packed);
  open_ += stub.key();
  ++size_;
}

Result<> ColdQueue::unpack_more(bool is_complete) {
  std::unique_lock lock(mutex_);
  if (!parcels_.empty()) {
    const ParcelPtr parcel = std::move(parcels_.front());
    parcels_.pop_front();
    lock.unlock();
    TRY(unpacking_, parcel->read());
  } else if (!open_.empty() && (is_complete || open_.size() >= kBatchValuesMax * sizeof(Packed))) {
    unpacking_ = std::make_shared<std::string>(std::exchange(open_, {}));
  } else {
    return {};
  }
  packed_ = *unpacking_;
  return {};
}

Result<> ColdQueue::start_batches(bool is_complete) {
  while (batches_.size() < kBatchesMax) {
    if (packed_.empty()) TRY_DO(unpack_more(is_complete));
    if (packed_.empty()) return {};
    std::vector<store::ColdRead> reads;
    for (std::size_t bytes = 0;
         !packed_.empty() && reads.size() < kBatchValuesMax && bytes < kBatchBytesMax;) {
      const auto packed = load<Packed>(packed_.data());
      reads.emplace_back(packed.database, packed_.substr(sizeof packed, packed.key_size),
                         packed.value, packed.expiry, packed.access);
      packed_.remove_prefix(sizeof packed + packed.key_size);
      bytes += packed.value.place.size;
    }
    ColdReads& batch =
        *batches_.emplace_back(ColdReads::make(node_.env(), std::move(reads), kBatchWidth));
    blocks_ ? batch.start_threads() : batch.start(node_.env().main_loop());
  }
  return {};
}

Result<ColdQueue::Value> ColdQueue::next(bool is_complete) {
  TRY_DO(start_batches(is_complete));
  if (blocks_ && !batches_.empty() && (is_complete || is_long())) batches_.front()->finish();
  if (batches_.empty() || !batches_.front()->is_done()) {
    TRY_DO(node_.data_disk().admit_fetch());
    return Value();
  }
  std::vector<store::ColdRead>& reads = batches_.front()->reads();
  const store::ColdRead read = std::move(reads.back());
  reads.pop_back();
  if (reads.empty()) batches_.pop_front();
  --size_;
  if (read.record)
    return Value{read.database, commands::load_cold_record(
                                    read, node_.main_worker().dispatcher().context().limits)};
  node_.data_disk().health().note_failure(read);
  return fail(Errc::io, fmt::format("the value of the key {:?} cannot be read from the disk: {}",
                                    read.key.substr(0, 128), read.record.error().text()));
}

void ColdQueue::clear() {
  const std::lock_guard lock(mutex_);
  batches_.clear();
  packed_ = {};
  unpacking_.reset();
  parcels_.clear();
  open_.clear();
  pins_.clear();
  size_ = 0;
}

}  // namespace banyan::node
