#include "node/clients/pending_input.h"

#include "data/encodings/allocation_class.h"

namespace banyan::node {

void PendingInput::charge(std::size_t more) {
  if (charge_ == nullptr) return;
  charge_->set(encodings::allocation_class(buffer_.capacity() + 1) +
               encodings::allocation_class(more + 1));
}

void PendingInput::assign(Bytes bytes) {
  std::string(bytes).swap(buffer_);
  begin_ = 0;
  charge();
}

void PendingInput::make_room(std::size_t room, bool doubles) {
  const std::size_t old = buffer_.size();
  if (old + room <= buffer_.capacity()) return;
  std::string larger;  // reserve() of one that is not empty would double it
  const std::size_t size = doubles ? std::max(old + room, old * 2) : old + room;
  charge(size);
  larger.reserve(size);
  larger = buffer_;
  buffer_ = std::move(larger);
}

// Do not move the rest for each command: there may be many that run one by one.
void PendingInput::drop(std::size_t count) {
  begin_ += count;
  CHECK(begin_ <= buffer_.size());
  if (begin_ == buffer_.size()) return assign({});
  if (begin_ > buffer_.size() / 2) buffer_.erase(0, std::exchange(begin_, 0));
}

}  // namespace banyan::node
