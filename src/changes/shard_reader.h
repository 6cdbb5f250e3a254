// ShardReader: the interface of a class that reads the primaries which a Source finds
// (sources/source.h).
//
// Threads   The loop's thread.
#pragma once

#include "changes/copy_settings.h"

namespace banyan::changes {

class ShardReader {
 public:
  // Called first, and only once. The reader resumes the shards that it has stored for a source with
  // this layout.
  virtual void begin(Layout layout) = 0;
  virtual void follow(const std::string& shard, const Address& primary) = 0;
  // Called when the source no longer has this shard.
  virtual void drop(const std::string& shard) = 0;

  // Only the names and the slots in the result are used.
  virtual std::vector<ShardProgress> known_shards() const = 0;
  // Returns true if the reader cannot make progress, perhaps because a primary has been replaced.
  virtual bool is_stuck() const = 0;

 protected:
  ~ShardReader() = default;
};

}  // namespace banyan::changes
