// SendQueue: bytes to be written to a socket, in pieces, so that large pieces are neither copied
// nor moved.
//
// Threads   None.
#pragma once

#include <algorithm>
#include <array>
#include <deque>
#include <span>
#include <string>

#include "base/check.h"
#include "base/env.h"
#include "resp/request_writer.h"

namespace banyan::client {

class SendQueue {
 public:
  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }

  void add(std::string piece) {
    size_ += piece.size();
    if (piece.size() <= kCopiedMax) {
      room() += piece;
    } else {
      if (size_ == piece.size()) pieces_.clear();  // drop the empty piece kept for reuse
      pieces_.push_back(std::move(piece));
    }
  }
  void add_copy(Bytes bytes) {
    room() += bytes;
    size_ += bytes.size();
  }
  void add_command(std::span<const Bytes> words) {
    resp::append_command(room(), words);
    size_ += resp::command_size(words);
  }

  // Writes as much as the socket accepts; returns the number of bytes.
  std::size_t write(Stream& stream) {
    std::size_t total = 0;
    while (!empty()) {
      std::array<Bytes, 16> views;
      std::size_t count = 0;
      for (const std::string& piece : pieces_) {
        views[count] = Bytes(piece).substr(count == 0 ? sent_ : 0);
        if (++count == views.size()) break;
      }
      const IoResult done =
          count == 1 ? stream.write(views[0]) : stream.write_pieces(std::span(views).first(count));
      if (done.status != IoResult::Status::ok || done.count == 0) break;
      total += done.count;
      drop(done.count);
    }
    return total;
  }

 private:
  static constexpr std::size_t kPieceBytes = 64 * 1024, kCopiedMax = 4 * 1024, kKeptMax = 16 * 1024;

  // The string to append to.
  std::string& room() {
    if (pieces_.empty() || pieces_.back().size() >= kPieceBytes) pieces_.emplace_back();
    return pieces_.back();
  }
  void drop(std::size_t bytes) {
    CHECK(bytes <= size_);
    size_ -= bytes;
    sent_ += bytes;
    if (size_ == 0 && pieces_.size() == 1 && pieces_[0].capacity() <= kKeptMax) {
      pieces_[0].clear();  // keep its buffer for the next commands
      sent_ = 0;
      return;
    }
    while (!pieces_.empty() && sent_ >= pieces_.front().size()) {
      sent_ -= pieces_.front().size();
      pieces_.pop_front();
    }
    CHECK(sent_ == 0 || !pieces_.empty());
  }

  std::deque<std::string> pieces_;
  std::size_t sent_ = 0;  // bytes of the first piece that have been sent
  std::size_t size_ = 0;
};

}  // namespace banyan::client
