// ValueLoader: builds the value of a key from its payload, one element at a time, so that neither
// the payload nor the work has to come at once. It is the reverse of value_progress.h.
//
// Invariants   A step that fails with need_more has changed nothing, and is repeated with more
//              bytes. No step takes time in proportion to the whole value, and neither does take().
// Threads      None.
// Failure      After any other error, the loader can only be destroyed.
#pragma once

#include <cstdint>
#include <optional>

#include "base/result.h"
#include "data/persist/rdb_reader.h"
#include "data/store/entry.h"

namespace banyan::persist {

class ValueLoader {
 public:
  virtual ~ValueLoader() = default;

  // Reads the next element. Returns true if it was the last.
  virtual Result<bool> step(RdbReader& reader) = 0;
  // After the last step: an entry without expiry, or null if nothing of the value is left.
  virtual store::Entry* take() = 0;
  // For a value that is only checked: frees the elements so far, and returns the memory that they
  // took. The result of take() then lacks them.
  virtual std::size_t forget() = 0;
};

// For a payload that consists of a head with a count, and that many elements.
class CountedLoader : public ValueLoader {
 public:
  Result<bool> step(RdbReader& reader) final {
    if (!left_) {
      TRY(left_, read_head(reader));
    } else {
      TRY_DO(read_element(reader));
      --*left_;
    }
    return *left_ == 0;
  }

 private:
  virtual Result<std::uint64_t> read_head(RdbReader& reader) { return reader.length(); }
  virtual Result<> read_element(RdbReader& reader) = 0;

  std::optional<std::uint64_t> left_;
};

}  // namespace banyan::persist
