// LargeKey: a value that is too large for one transaction on a target. It is built there under a
// temporary name, in transactions of its own, and then renamed.
//
// Invariants   The temporary key expires if the relay does not continue. Each transaction finds out
//              whether the key is still there, so a value that has lost a part is never renamed.
// Threads      None.
#pragma once

#include "changes/replies.h"
#include "data/persist/owned_entry.h"
#include "data/persist/value_commands.h"

namespace banyan::changes {

// Every server accepts an argument that is shorter than this.
inline constexpr encodings::Division kDivisionForAnyServer{.bytes_min = 1000UL * 1000};

// Returns a name that begins with the key, contains `purpose`, and has the key's slot. `slots` is
// 1024 for the slots of Codis.
std::string temporary_name(Bytes key, Bytes purpose, std::uint32_t slots);

// The views refer to the commands.
struct LongestArgument {
  std::size_t bytes = 0;
  Bytes command = {}, key = {};
};
LongestArgument find_longest_argument(Bytes commands);
// A server closes the connection over an argument that exceeds its limits. If `commands` have one
// that might, this returns a text that says so and names the key.
std::string describe_long_argument(Bytes commands);

class LargeKey {
 public:
  static bool is_large(const store::Entry& entry);

  // `purpose` must differ for each such key.
  LargeKey(std::int64_t database, persist::OwnedEntry entry, Bytes purpose);

  std::int64_t database() const { return database_; }
  Bytes key() const { return entry_->key(); }
  const std::string& temporary() const { return temporary_; }
  bool is_built() const { return is_built_; }

  // Adds the commands of the next transaction, which has selected the database.
  void add_piece(Questions& transaction);
  // Takes the results of those commands. After an error, the next piece is the first again.
  Result<> take_results(std::span<const resp::Value> results);
  // Call this if the results are unknown.
  void begin_again();

 private:
  std::int64_t database_;
  persist::OwnedEntry entry_;
  std::string temporary_;
  persist::ValueProgress progress_;
  bool needs_earlier_pieces_ = false, is_written_ = false, is_built_ = false;
};

}  // namespace banyan::changes
