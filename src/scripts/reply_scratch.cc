#include "scripts/reply_scratch.h"

#include "data/encodings/allocation_class.h"

namespace banyan::scripts {

bool ReplyScratch::may_hold(std::size_t bytes) const {
  bytes_.store(encodings::allocation_class(bytes), std::memory_order_relaxed);
  return true;
}

Bytes ReplyScratch::reply() {
  if (output_.is_one_piece()) return output_.last_piece();
  const std::size_t size = encodings::allocation_class(output_.size() + 1);
  bytes_.store(2 * size, std::memory_order_relaxed);
  joined_ = output_.text();
  output_.consume(output_.size());
  bytes_.store(size, std::memory_order_relaxed);
  return joined_;
}

void ReplyScratch::clear() {
  if (!output_.empty()) output_.consume(output_.size());
  if (!joined_.empty()) std::string().swap(joined_);
  bytes_.store(0, std::memory_order_relaxed);
}

}  // namespace banyan::scripts
