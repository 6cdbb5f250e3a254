// ShardReader: whoever reads the primaries that a Source finds (sources/source.h).
//
// Threads   The loop's.
#pragma once

#include "changes/copy_settings.h"

namespace banyan::changes {

class ShardReader {
 public:
  // Comes first, once. The reader takes up the shards that it knows from a source of this layout.
  virtual void begin(Layout layout) = 0;
  virtual void follow(const std::string& shard, const Address& primary) = 0;
  // The source has no such shard any more.
  virtual void drop(const std::string& shard) = 0;

  // Only the names and the slots count.
  virtual std::vector<ShardProgress> known_shards() const = 0;
  // Whether it cannot go on, perhaps because a primary has been replaced.
  virtual bool is_stuck() const = 0;

 protected:
  ~ShardReader() = default;
};

}  // namespace banyan::changes
