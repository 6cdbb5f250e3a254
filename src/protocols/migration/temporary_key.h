// TemporaryKey: builds a large value on another server under a temporary name, in transactions of a
// bounded size. The caller then renames it.
//
// Invariants   The key expires if the building does not continue. Each transaction tests whether
//              the key is still there, so a value that has lost a part never counts as built.
// Threads      None.
#pragma once

#include "base/result.h"
#include "data/persist/value_commands.h"
#include "resp/value.h"

namespace banyan::migration {

// Every server accepts an argument that is shorter than this.
inline constexpr encodings::Division kDivisionForAnyServer{.bytes_min = 1000UL * 1000};

// Returns a name that begins with the key, contains `purpose`, and has the key's slot. `slots` is
// 1024 for the slots of Codis.
std::string temporary_name(Bytes key, Bytes purpose, std::uint32_t slots);

// Whether the value is worth a temporary key, and can be divided.
bool is_large(const store::Entry& entry);

class TemporaryKey {
 public:
  explicit TemporaryKey(std::string name) : name_(std::move(name)) {}

  const std::string& name() const { return name_; }
  bool has_begun() const { return progress_.commands != 0; }
  // Returns true once the last piece has been made. take_results() tells whether it has failed.
  bool is_written() const { return is_written_; }

  // Appends the commands of the next transaction, and returns their number. The value must not have
  // changed since the first piece.
  std::size_t append_piece(std::string& commands, const store::Entry& entry);
  // Takes the results of those commands. After an error, the next piece is the first again.
  Result<> take_results(std::span<const resp::Value> results);
  void begin_again();

 private:
  std::string name_;
  persist::ValueProgress progress_;
  bool needs_earlier_pieces_ = false, is_written_ = false;
};

}  // namespace banyan::migration
