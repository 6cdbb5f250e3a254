// Edit: what a write does to one key, in words that sites can merge.
//
// Vocabulary   A *cell* is what merges alone: a string, a field of a hash, a member of a set or a
//              sorted set, an entry of a stream. A *put* gives it a value. A *change* makes its
//              value from the one that it had.
// Threads      None; values, and views of the write.
#pragma once

#include "base/time.h"
#include "protocols/active/journal/section.h"

namespace banyan::store {
class Entry;
}

namespace banyan::active {

// Of two values of different types that had not seen each other, the later one in this list stays.
enum class Type : std::uint8_t { set, hash, sorted_set, list, stream, filter, string };
inline constexpr std::size_t kTypes = 7;
Type type_of(const store::Entry& entry);

// Sums and bits come out the same in any order, and so do most items (bloom_additions.h).
enum class Change : std::uint8_t { sum, bit, items, real_sum, field_deadline, other };
inline constexpr std::size_t kChanges = 6;

struct Edit {
  enum class Action : std::uint8_t {
    none,  // not understood, and not run
    put,
    change,
    remove,      // the cells
    remove_key,  // and all its cells
    deadline,    // only
    repair,
    list,   // list_history.h reads the write
    trim,   // a stream, below the ID that is the name of its cell
    group,  // of a stream
  };
  struct Cell {
    Bytes name{};  // empty for a string or a filter
    Bytes value{};
  };

  Action action = Action::none;
  Type type = Type::string;
  Bytes key{};
  std::vector<Cell> cells{};
  bool replaces = false;             // a put that removes the key first
  std::optional<UnixMs> deadline{};  // kNoExpiry: it persists
  Change change = Change::other;
  long double amount = 0;    // of a sum, exact for every 64-bit integer; or a field's deadline
  std::size_t whole = 0;     // Note::whole
  bool is_expiry = false;    // the server removed the key or field, not a client
  bool is_addition = false;  // it makes the key if that is missing

  bool removes_key() const { return replaces || action == Action::remove_key; }
};

// `word`: one of Write::keys().
Edit read_edit(const Write& write, std::size_t word);
bool is_list_write(const Write& write);
// Whether a site runs such a write of another one.
bool is_obeyed(const Write& write);

using Command = std::vector<Bytes>;
// A string keeps its deadline.
Command put_command(Type type, Bytes key, const Edit::Cell& cell);
Command remove_command(Type type, Bytes key, Bytes cell);
Command add_command(Type type, Bytes key, const Edit::Cell& cell, bool is_real);

}  // namespace banyan::active
