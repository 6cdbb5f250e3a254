// PendingInput: the bytes that a client has sent and that cannot run yet.
//
// Threads   Those of its Connection.
#pragma once

#include <memory>
#include <span>
#include <string>

#include "base/bytes.h"
#include "data/store/transfer_memory.h"

namespace banyan::node {

class PendingInput {
 public:
  Bytes bytes() const { return Bytes(buffer_).substr(begin_); }
  std::size_t size() const { return buffer_.size() - begin_; }
  bool empty() const { return buffer_.empty(); }
  std::size_t capacity() const { return buffer_.capacity(); }
  std::size_t free_bytes() const { return empty() ? 0 : buffer_.capacity() - buffer_.size(); }

  // From now on the buffer counts as data in transit, and is no reason to evict keys.
  void charge_to(const std::shared_ptr<store::TransferMemory>& memory) {
    if (charge_ == nullptr) charge_ = std::make_unique<store::Charge>(memory);
  }
  // `bytes` may be a part of this input.
  void assign(Bytes bytes);
  // Appends what `read` puts into a span of `room` bytes; it returns their number. With `doubles`,
  // a buffer that is too small grows to at least twice its size.
  template <class Read>
  void gather(std::size_t room, bool doubles, const Read& read) {
    make_room(room, doubles);
    const std::size_t old = buffer_.size();
    buffer_.resize_and_overwrite(
        old + room, [&](char* data, std::size_t) { return old + read({data + old, room}); });
    charge();
  }
  void drop(std::size_t count);

 private:
  void make_room(std::size_t room, bool doubles);
  void charge(std::size_t more = 0);  // `more` is the size of a buffer that is about to be made

  std::string buffer_;
  std::size_t begin_ = 0;  // what lies before it has been run
  std::unique_ptr<store::Charge> charge_;
};

}  // namespace banyan::node
