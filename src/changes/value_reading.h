// ValueReading: builds the requests that read the values of some keys from a source, and parses the
// replies.
//
// How it works  An *exact* reading is a transaction that ends with ROLE, so each value comes with
//               the offset of the stream at which it was read. A cluster needs one transaction for
//               each slot. A server that has reached maxmemory refuses transactions. In that case,
//               a few keys at a time are read between two ROLE commands, and their values are valid
//               if the offset has not moved.
// Threads       None.
// Failure       A key that cannot be read has the server's error in place of its value.
#pragma once

#include <vector>

#include "changes/changed_keys.h"
#include "changes/held.h"
#include "changes/replies.h"

namespace banyan::changes {

struct WantedKey {
  Key key;
  // The offset of the change that caused this request. It is set only if a later change of the key
  // replaces the request.
  std::int64_t change = 0;
  // For `existence`, the value is not read, and its dump is only empty or not.
  enum class Use : std::uint8_t { copy, comparison, existence };
  Use use = Use::copy;
};

struct ReadValue {
  WantedKey wanted;
  Held held{};
  std::int64_t offset = 0;  // set only by an exact reading
  resp::Value error{};
};

class ValueReading {
 public:
  struct Mode {
    bool is_exact = false, is_cluster = false;
    bool has_expire_time = true;  // PEXPIRETIME; Redis before 7.0 has only PTTL
    bool has_transactions = true;
    std::int64_t home = 0;  // the database of the connection
  };

  // The error of keys that were read without a transaction while the source changed.
  static constexpr Bytes kOvertaken = "the source changed while the keys were being read";

  ValueReading(std::vector<WantedKey> keys, Mode mode);

  Questions questions() const;
  // The values are in the order in which they were read. Afterwards the object has no keys.
  std::vector<ReadValue> take(Replies& replies);
  std::vector<WantedKey> take_keys() { return std::exchange(keys_, {}); }

 private:
  std::size_t end_of_group(std::size_t begin) const;
  std::size_t count_questions(std::size_t keys) const;
  Result<std::int64_t> take_offset(std::span<resp::Value>& replies) const;
  void take_group(std::span<resp::Value> replies, std::span<ReadValue> values) const;

  std::vector<WantedKey> keys_;
  Mode mode_;
};

}  // namespace banyan::changes
