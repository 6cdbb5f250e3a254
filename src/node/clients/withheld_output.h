// WithheldOutput: how much of a client's output may be sent, while the rest waits for the disk or
// for the voters. Positions count all bytes that the client is ever sent.
//
// Threads   Those of its Connection.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>

namespace banyan::node {

class WithheldOutput {
 public:
  bool is_any() const { return released_ != kAll; }
  std::uint64_t end() const { return end_; }
  bool may_show_data() const { return may_show_data_; }
  // Of `unsent` bytes.
  std::size_t sendable(std::size_t unsent) const {
    return is_any() ? std::min<std::size_t>(unsent, released_ - sent_) : unsent;
  }
  bool has_released_unsent() const { return released_ > sent_; }

  void count_sent(std::size_t bytes) { sent_ += bytes; }
  // All `unsent` bytes that have not been released must wait until release() reaches end().
  void withhold(std::size_t unsent, bool shows_data) {
    may_show_data_ = shows_data || is_any();
    if (!is_any()) released_ = sent_;
    end_ = sent_ + unsent;
  }
  void release(std::uint64_t end) { released_ = std::max(released_, end); }
  void release_all() { released_ = kAll; }
  // The output after end() needs no wait. It may leave as soon as nothing before it is withheld.
  void pass_later_output() {
    if (released_ >= end_) release_all();
  }

 private:
  static constexpr std::uint64_t kAll = std::numeric_limits<std::uint64_t>::max();

  std::uint64_t sent_ = 0, released_ = kAll, end_ = 0;
  bool may_show_data_ = false;
};

}  // namespace banyan::node
