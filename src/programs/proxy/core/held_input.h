// HeldInput: the bytes that a client has sent and that its session has not run yet.
//
// Vocabulary   The *front* is the first part of the input. It is contiguous, for the parser.
// Invariants   A long pipeline is stored in small pieces, so the cost of adding and removing does
//              not depend on how much is held. An empty HeldInput has no allocated memory.
// Threads      It does not use threads.
#pragma once

#include <list>
#include <string>

#include "base/bytes.h"

namespace banyan::proxy {

class HeldInput {
 public:
  static constexpr std::size_t kPieceBytes = 64 * 1024;

  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }
  Bytes front() const { return front_; }
  std::string all() const {
    std::string bytes = front_;
    for (const std::string& piece : pieces_) bytes += piece;
    return bytes;
  }

  // `is_awaited` means that the front ends in an incomplete request, which needs these bytes.
  void append(Bytes bytes, bool is_awaited = false) {
    size_ += bytes.size();
    if (pieces_.empty() && (is_awaited || front_.size() < kPieceBytes))
      front_ += bytes;
    else if (!pieces_.empty() && pieces_.back().size() + bytes.size() <= kPieceBytes)
      pieces_.back() += bytes;
    else
      pieces_.emplace_back(bytes);
  }
  void prepend(Bytes bytes) {
    size_ += bytes.size();
    front_.insert(0, bytes);
  }
  // Removes bytes from the beginning of the front.
  void remove(std::size_t count) {
    size_ -= count;
    if (count == front_.size())
      std::string().swap(front_);
    else
      front_.erase(0, count);
  }
  // Appends the next piece to a front that has no complete request. Returns false if nothing more
  // is held.
  bool extend_front() {
    if (pieces_.empty()) return false;
    front_ += pieces_.front();
    pieces_.pop_front();
    return true;
  }

 private:
  std::string front_;
  std::list<std::string> pieces_;
  std::size_t size_ = 0;
};

}  // namespace banyan::proxy
