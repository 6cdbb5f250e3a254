// Values that are too large for one transaction, or for one argument, of a target.
//
// Threads   None.
#pragma once

#include "data/persist/owned_entry.h"
#include "protocols/migration/temporary_key.h"

namespace banyan::changes {

struct LargeKey {
  std::int64_t database;
  persist::OwnedEntry entry;
  migration::TemporaryKey temporary;
  // Where the batch has the two commands that rename it.
  std::uint32_t first_command = 0;
  std::size_t first_byte = 0, bytes = 0;
};

// The views refer to the commands.
struct LongestArgument {
  std::size_t bytes = 0;
  Bytes command = {}, key = {};
};
LongestArgument find_longest_argument(Bytes commands);
// A server closes the connection over an argument that exceeds its limits. If `commands` have one
// that might, this returns a text that says so and names the key.
std::string describe_long_argument(Bytes commands);

}  // namespace banyan::changes
