// AofManifest: which files of the append-only directory make up the data, as Redis 7 lists them in
// "<appendfilename>.manifest".
//
// Vocabulary   The *base* is a snapshot; the *increments* hold the commands since, in their order.
//              *History* files are what a finished rewrite has replaced: to be removed.
// Invariants   to_text() of what parse() accepted is accepted again, and means the same. A changed
//              bit of what to_text() wrote changes nothing, or is found.
// Threads      None; a value.
// Failure      corrupt, with the line and its number.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace banyan::persist {

struct AofFile {
  std::string name;  // in the directory
  std::int64_t number = 0;
  friend bool operator==(const AofFile&, const AofFile&) = default;
};

struct AofManifest {
  std::optional<AofFile> base;
  std::vector<AofFile> history;
  std::vector<AofFile> increments;

  static Result<AofManifest> parse(Bytes text);
  std::string to_text() const;

  // The names that come next; `stem` is appendfilename.
  AofFile next_base(Bytes stem, bool is_rdb) const;
  AofFile next_increment(Bytes stem) const;
  // What a rewrite leaves: the present files become history. `increment` may be null.
  AofManifest after_rewrite(const AofFile& new_base, const AofFile* increment) const;

  friend bool operator==(const AofManifest&, const AofManifest&) = default;

 private:
  std::int64_t first_free_number() const;
};

}  // namespace banyan::persist
