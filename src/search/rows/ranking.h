// Ranking: keeps the rows that come first in some order, and then hands them out in that order.
//
// Vocabulary   Each row has a *number*, which decides between equal rows.
// Threads      None.
#pragma once

#include <deque>

#include "search/rows/value.h"

namespace banyan::search {

// What a stage that holds its rows back has done in one step.
enum class Emitted : std::uint8_t { nothing_yet, row, all };

class Ranking {
 public:
  Ranking(std::vector<SortKey> keys, std::size_t offset, std::size_t count)
      : keys_(std::move(keys)), offset_(offset), kept_max_(offset + count) {}

  // Returns the number of the row that has been dropped for lack of room, which may be this one.
  std::optional<std::uint64_t> add(const Row& row, std::uint64_t number, std::int64_t& work);
  // No row may be added after the first call.
  Emitted emit(Row& row, std::uint64_t& number, std::int64_t& work);
  std::size_t memory_bytes() const { return bytes_ + rows_.size() * sizeof(Ranked); }

 private:
  struct Ranked {
    Row row;
    std::uint64_t number;
  };
  bool precedes(const Row& row, std::uint64_t number, const Ranked& other) const;
  auto order() const;
  void spend_on_heap(std::int64_t& work) const;

  const std::vector<SortKey> keys_;
  std::size_t offset_;
  const std::size_t kept_max_;
  // It begins with a heap, which has its last row at the top. The sorted rows follow.
  std::deque<Ranked> rows_;
  std::size_t heap_size_ = 0, bytes_ = 0;
};

}  // namespace banyan::search
