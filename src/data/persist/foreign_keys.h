// ForeignKeys: collects the keys of a snapshot whose type Banyan lacks (such as the values of
// other modules), so that the refusal can name the types and several keys.
//
// Threads   None.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/result.h"
#include "data/persist/rdb_parser.h"

namespace banyan::persist {

// The name that TYPE gives such a value on its own server; nullopt for a type that Banyan has.
std::optional<std::string> foreign_type(RdbType type, Bytes payload);

class ForeignKeys {
 public:
  // True if the key is foreign.
  bool note(std::uint64_t database, const RdbKey& key);
  bool any() const { return count_ > 0; }
  // The rest of the snapshot would add no names.
  bool has_enough() const { return count_ >= kNamedMax; }
  // Errc::corrupt if there are any.
  Result<> verdict() const;

 private:
  static constexpr std::size_t kNamedMax = 5;

  std::map<std::string, std::string> keys_by_type_;
  std::size_t count_ = 0;
};

}  // namespace banyan::persist
