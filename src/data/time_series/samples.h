// Samples: the samples of one series, in chunks.
//
// Vocabulary   The *tail* is the chunk with the newest samples, and the others are *sealed*.
// How it works A copy of the object shares all chunks, and so costs the same for any length.
//              Queries and snapshots read such copies while the series goes on changing.
// Invariants   The chunks are ordered by time, and do not overlap. Where they end depends only on
//              the writes, so all replicas save the same bytes.
// Threads      One thread at a time. A copy may be used on another thread.
#pragma once

#include <optional>
#include <vector>

#include "data/time_series/chunk.h"

namespace banyan::time_series {

class Samples {
 public:
  bool empty() const { return !tail_; }
  std::size_t size() const { return (sealed_ ? sealed_->samples : 0) + (tail_ ? tail_->count : 0); }
  Sample last() const { return tail_->last(); }  // requires a sample

  std::size_t chunk_count() const { return sealed_count() + (tail_ ? 1 : 0); }
  const Chunk& chunk(std::size_t i) const {
    return i == sealed_count() ? *tail_ : *sealed_->chunks[i];
  }
  // Returns the first chunk that ends at this time or later, or chunk_count().
  std::size_t find_chunk(Timestamp time) const;
  std::optional<double> find(Timestamp time) const;

  // Returns true if the sample has begun a new chunk. Requires: it is the newest.
  bool append(Sample sample, ChunkLimit limit) {
    if (tail_ && try_append(tail_, sample, limit)) return false;
    append_chunk(Chunk::make(sample));
    return true;
  }
  void append_chunk(Shared<Chunk> chunk);
  // Puts a changed copy in the place of a chunk, and splits it if it exceeds the limit.
  void replace_chunk(std::size_t i, Shared<Chunk> chunk, ChunkLimit limit);
  // Both limits are included. Returns how many samples there were.
  std::size_t erase(Timestamp from, Timestamp to);
  // Frees the chunks that end before this time. Requires: the tail does not.
  void drop_chunks_before(Timestamp time);

  std::uint64_t defragment(BlockMover& mover, std::uint64_t cursor);
  Samples deep_copy() const;
  std::size_t memory_bytes() const;
  const void* tail_address() const { return tail_.get(); }

 private:
  struct Sealed {
    std::uint32_t holders = 1;
    std::size_t samples = 0, bytes = 0;
    std::vector<Shared<Chunk>> chunks = {};

    static void destroy(Sealed* sealed) { delete sealed; }
  };

  std::size_t sealed_count() const { return sealed_ ? sealed_->chunks.size() : 0; }
  // Replaces the chunks from `begin` to before `end`.
  void splice(std::size_t begin, std::size_t end, std::span<Shared<Chunk>> replacements);

  Shared<Sealed> sealed_;  // null in a short series
  Shared<Chunk> tail_;
};

}  // namespace banyan::time_series
