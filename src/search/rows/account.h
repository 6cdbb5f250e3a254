// Account: the memory that all queries and cursors of one process share. A server does not count it
// for `maxmemory`, so it never evicts a key.
//
// Vocabulary   A *holding* is the share of one query or cursor.
// Invariants   A small holding is never refused, so that large ones cannot stop all queries.
// Threads      Account: any. A Holding: one thread at a time.
#pragma once

#include <atomic>
#include <memory>

#include "base/result.h"

namespace banyan::search {

struct Account {
  std::size_t bytes_max = 0;
  std::shared_ptr<std::atomic<std::size_t>> bytes = std::make_shared<std::atomic<std::size_t>>();
};

std::unexpected<Error> too_much_memory(std::size_t bytes_max);

class Holding {
 public:
  explicit Holding(Account account) : account_(std::move(account)) {}
  Holding(Holding&& other) noexcept
      : account_(std::move(other.account_)), bytes_(std::exchange(other.bytes_, 0)) {}
  Holding& operator=(Holding&&) = delete;
  ~Holding() { (void)resize(0); }

  // What this holding may take if it is the only one.
  std::size_t bytes_max() const { return std::min(account_.bytes_max, std::size_t{1} << 30); }
  // Records the size. After an error, the caller must give up its memory.
  Result<> resize(std::size_t bytes);

 private:
  Account account_;
  std::size_t bytes_ = 0;
};

}  // namespace banyan::search
