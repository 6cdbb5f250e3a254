// LargeValue: a value that is built while its payload arrives, so that the payload is never in
// memory as a whole, and the work is spread over the calls that bring it.
//
// Threads   None.
// Failure   corrupt, as load_value() in values.h.
#pragma once

#include <memory>
#include <string>

#include "data/persist/load_options.h"
#include "data/persist/owned_entry.h"
#include "data/persist/rdb_parser.h"
#include "data/persist/value_loader.h"

namespace banyan::persist {

class LargeValue {
 public:
  // How a sink wants such values.
  struct Options {
    values::EncodingLimits limits = {};
    UnixMs now = 0;
    bool keep_expired = true;
    bool only_checks = false;  // the elements are freed as they come
  };

  // `key` has the beginning of its payload. Returns null if the value is a single element, or has a
  // type that this server lacks.
  static std::unique_ptr<LargeValue> begin(const RdbKey& key, const Options& options);
  LargeValue(const RdbKey& key, const Options& options);
  LargeValue(const LargeValue&) = delete;
  LargeValue& operator=(const LargeValue&) = delete;

  // Removes the complete elements from the front of `input`. Returns true after the last one.
  Result<bool> read(Bytes& input);
  // Until then, read() cannot get further before its input has this size.
  std::size_t needed() const { return needed_; }

  // After the last element.
  const RdbKey& key() const { return key_; }
  store::Entry* take() { return loader_->take(); }  // once; see ValueLoader::take()
  const std::string& remark() const { return remark_; }

  std::uint64_t payload_bytes() const { return bytes_; }
  // With `only_checks`, the memory that the freed elements took.
  std::uint64_t forgotten_bytes() const { return forgotten_; }

 private:
  const Options options_;
  const std::string name_, head_;
  RdbKey key_;
  std::string remark_;
  std::unique_ptr<ValueLoader> loader_;
  std::size_t needed_ = 0;
  std::uint64_t bytes_ = 0, forgotten_ = 0, forgotten_at_ = 0;
};

// Like load_value() in values.h, for a key of a snapshot. A large value has been built already, and
// can be taken once.
Result<store::Entry*> load_value(const RdbKey& key, const LoadOptions& options);

}  // namespace banyan::persist
