// Edit: the effect of a write on one key, in a form that sites can merge.
// See "Merging" in docs/internals/protocols/active-sites.md. A *deadline* is an expiry time.
//
// Threads      None; values, and views of the write.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "protocols/active/journal/section.h"

namespace banyan::commands {
class Call;
}
namespace banyan::store {
class Entry;
}

namespace banyan::active {

// If concurrent writes give a key different types, the type that comes later in this list wins.
enum class Type : std::uint8_t {
  set,
  hash,
  sorted_set,
  vector_set,
  list,
  stream,
  filter,  // also stands for the types without rules
  document,
  string
};
inline constexpr std::size_t kTypes = 9;
Type type_of(const store::Entry& entry);

// Sums and bits give the same result in any order, and so do most items and ranges
// (commuting.h), and edits at paths (document_paths.h).
enum class Change : std::uint8_t { sum, bit, items, range, path, real_sum, field_deadline, other };
inline constexpr std::size_t kChanges = 8;

struct Edit {
  enum class Action : std::uint8_t {
    none,  // the write is not understood, and is not run
    put,
    change,
    remove,      // removes the cells
    remove_key,  // removes the key with all its cells
    deadline,    // changes only the deadline
    repair,
    list,   // list_history.h reads the write
    trim,   // trims a stream below the ID that is the name of the cell
    group,  // changes a consumer group of a stream
  };
  struct Cell {
    Bytes name{};  // empty for a string, a filter or a document
    Bytes value{};
  };

  Action action = Action::none;
  Type type = Type::string;
  Bytes key{};
  std::vector<Cell> cells{};
  bool replaces = false;             // a put that removes the key first
  std::optional<UnixMs> deadline{};  // kNoExpiry makes the key persistent
  Change change = Change::other;
  // The increment of a sum, which is exact for every 64-bit integer, or the deadline of a field.
  long double amount = 0;
  std::size_t whole = 0;     // the number of bytes given by Note::whole
  bool is_expiry = false;    // the server removed the key or field, not a client
  bool is_emptied = false;   // the key was removed because its last element was
  bool is_addition = false;  // the write creates the key if it is missing
  // These are explained in expiry.h.
  bool begins_key = false, begins_cells = false;
  bool is_revival = false;             // `action` then describes only its command
  std::optional<UnixMs> expired_at{};  // the deadline that it names, or 0 if it is final

  bool removes_key() const { return replaces || action == Action::remove_key; }
  bool is_by_client() const { return !is_expiry && !is_emptied; }
  UnixMs field_deadline() const {
    return amount >= 0 && amount < INT64_MAX ? static_cast<UnixMs>(amount) : kNoExpiry;
  }
};

using Action = Edit::Action;

// `word` is the index of one of the keys that Write::keys() describes.
Edit read_edit(const Write& write, std::size_t word);
bool is_list_write(const Write& write);
bool needs_home(const Write& write);  // its command has no rule (types/without_rules.cc)
// Returns true if a site runs this kind of write when it comes from another site.
bool is_obeyed(const Write& write);

// Stands for a key, cell or element, and is the same in all sites. The length is part of the seed,
// because hash_bytes() alone gives "10" and "101" the same hash. The traces of versions before
// 0.3 lack it.
std::uint64_t name_hash(Bytes text, std::uint64_t seed = 0, bool has_length = true);

using Command = std::vector<Bytes>;
std::string encoded(const Command& words);
// Returns the library that a FUNCTION command concerns, or an empty name if it may concern all.
Bytes library_in(const Command& words);
// For a string, the command keeps the key's deadline. A document is given as its text or its DUMP,
// and an element of a vector set as the whole encoded command.
Command put_command(Type type, Bytes key, const Edit::Cell& cell);
Command remove_command(Type type, Bytes key, Bytes cell);
Command add_command(Type type, Bytes key, const Edit::Cell& cell, bool is_real);
// Returns the command that repeats the value of a cell, or an empty string if the cell is missing.
std::string repair_command(const store::Entry& entry, Bytes cell);

// How sites merge one type. Each file of types/ has the rules of its types. The *form* of a command
// runs it for a client, and logs its effect so that it can be merged. The *reader* completes the
// Edit of a logged write, which starts with one cell without a name.
class Rules;
using Rest = std::span<const Bytes>;  // the words after the key
struct Rule {
  Bytes names;  // of the commands, separated by spaces
  Result<> (*form)(commands::Call&, const Rules&) = nullptr;  // null: as on any primary
  Edit::Action action = Edit::Action::none;  // none if the log has other commands instead
  std::size_t words_min = 3;
  void (*reader)(Edit&, Rest, const Write&) = nullptr;
  Change change = Change::other;
  Type type = Type::filter;  // find_rule() takes it from the TypeRules
};

struct TypeRules {
  Type type;
  std::span<const Rule> commands;
  // The commands above, without their key. "name" and "value" stand for those of the cell.
  Bytes put{}, remove = "DEL", add{}, add_real{};
  std::string (*repair)(const store::Entry& entry, Bytes cell) = nullptr;
  Command (*special_put)(Bytes key, Bytes value) = nullptr;  // for a type without `put`
};
extern const TypeRules kKeyRules, kStringRules, kHashRules, kSetRules, kSortedSetRules, kListRules,
    kStreamRules, kFilterRules, kDocumentRules, kVectorSetRules;
// The name must be in lower case. Returns null if the command has no rule.
const Rule* find_rule(Bytes command);

// A write that creates a key or field is logged with its name in capitals except for one small
// letter, so the mark takes no bytes. Like every server, a site ignores the case when it runs it.
enum class Beginning : std::uint8_t { none, key, field };
std::string marked_name(Bytes name, Beginning beginning);
Beginning beginning_in(Bytes name);
// A marked write ends whatever else had that name. In a replay, the mark is that of another time.
inline Beginning ended_by(const Write& write) {
  return write.origin.time == 0 ? beginning_in(write.words[0]) : Beginning::none;
}

inline constexpr Bytes kRevivalPrefix = "active:w=";
static_assert(kRevivalPrefix[kNotePrefix.size()] == static_cast<char>(Note::whole));

struct Revival {
  Dot expiry;      // the expiry that it answers
  Bytes commands;  // these create the key or field

  std::string note() const;  // the argument of the PING that precedes its command
  static std::optional<Revival> of(const Write& write);
};

}  // namespace banyan::active
