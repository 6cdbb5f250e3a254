// HeldInput: what a client has sent and its session has not run yet.
//
// Vocabulary   The *front* is the first part of it, in one piece, for the parser.
// Invariants   A long pipeline lies in small pieces: adding and removing cost the same, however
//              much is held. When it is empty, it has no memory.
// Threads      None.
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

  // `is_awaited`: the front lacks these bytes for a whole request.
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
  // Of the front.
  void remove(std::size_t count) {
    size_ -= count;
    if (count == front_.size())
      std::string().swap(front_);
    else
      front_.erase(0, count);
  }
  // For a front without a whole request. False: nothing more is held.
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
