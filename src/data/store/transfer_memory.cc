#include "data/store/transfer_memory.h"

#include <algorithm>

#include "base/check.h"

namespace banyan::store {

std::uint64_t TransferMemory::bytes() const {
  const std::lock_guard lock(mutex_);
  std::int64_t sum = charged_;
  for (const Measured* const each : measured_) sum += each->bytes();
  return static_cast<std::uint64_t>(std::max<std::int64_t>(sum, 0));
}

void Charge::measure(const ThreadMemory& thread, const std::function<void()>& work) {
  std::unique_lock lock(memory_->mutex_);
  TransferMemory::Measured measured{thread, 0};
  memory_->measured_.push_back(&measured);
  measured.from = thread.bytes();
  lock.unlock();
  work();
  lock.lock();
  add(measured.bytes());
  CHECK(std::erase(memory_->measured_, &measured) == 1);
}

}  // namespace banyan::store
