// Pages: a block of memory that can be moved to disk and then still be read at the same address.
//
// Threads   Any. Other threads may read the block while it is moved or released.
// Failure   If a move fails, the block stays in memory.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/result.h"

namespace banyan {

class Pages {
 public:
  virtual ~Pages() = default;  // also frees the space on disk

  virtual char* data() = 0;
  // Replaces the first `size` bytes by a file without a name in `directory`. Nobody may change them
  // afterwards. The call blocks on the disk, and fails unless `reserve` bytes of it remain free.
  virtual Result<> move_to_disk(std::size_t size, const std::string& directory,
                                std::uint64_t reserve) = 0;
  // After a move, asks the system to read the block into its cache. The call may block on the disk.
  virtual void read_ahead() = 0;
  // After a move, gives back the memory that reading the block has taken.
  virtual void release() = 0;
};

// Returns null if the system has no more memory. Env::allocated_bytes() does not count the block.
using MakePages = std::unique_ptr<Pages> (*)(std::size_t size);

}  // namespace banyan
