// Fieldsets: the lists of field names that one client has named with HIMPORT PREPARE. A server
// keeps them for each connection, and so does a proxy.
//
// Invariants   No fieldset has a field twice.
// Threads      The worker of the client.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace banyan::commands {

struct Fieldset {
  std::vector<std::string> fields;  // as the client has given them
  // Their indexes, in the order in which Redis stores them: by length, and then by their bytes.
  std::vector<std::size_t> order;
};

class Fieldsets {
 public:
  using ByName = std::map<std::string, Fieldset, std::less<>>;

  // Replaces a fieldset of the same name, unless it fails.
  Result<> prepare(Bytes name, std::span<const Bytes> fields);
  bool discard(Bytes name);

  const Fieldset* find(Bytes name) const;  // null if there is none
  const ByName& all() const { return all_; }
  std::size_t memory_bytes() const { return memory_bytes_; }

 private:
  ByName all_;
  std::size_t memory_bytes_ = 0;
};

}  // namespace banyan::commands
