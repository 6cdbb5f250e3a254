// Removals: the keys and cells that the clients of a site have removed by name, and when.
//
// A copy (copy.h) usually infers a removal from a value that only one side has. That fails if the
// copying site lacks writes that are at rest, because any value of the other site may then be new.
// In that case the site looks up the removals in its own journal.
//
// Threads   None; a value.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "protocols/active/histories.h"

namespace banyan::active {

class Removals {
 public:
  // Adds the removals that `known` lacks, in the slots of `known`. Expiries are skipped. So are
  // flushes and the DEL that follows the removal of a last member, because they do not name the
  // data that they remove.
  void add(const Section& section, const Progress& known);

  bool mentions(const KeyName& name) const { return keys_.contains(name); }
  // When the key, or that cell of it, was last removed; 0 if never.
  Time time_of(const KeyName& name, std::optional<Bytes> cell = std::nullopt) const;

 private:
  struct OfKey {
    Time whole = 0;
    std::map<std::string, Time, std::less<>> cells;
  };
  std::map<KeyName, OfKey> keys_;
};

}  // namespace banyan::active
