// DocumentEdit: a logged write that changes one place in a JSON document (commands/json/change.h).
//
// The rule     An edit never creates or deletes its key, so that a repair can settle every
//              difference that the order of edits causes.
// Threads      None. It holds views of the write.
#pragma once

#include "data/json_path/path.h"
#include "protocols/active/data.h"

namespace banyan::active {

struct DocumentEdit {
  enum class Kind : std::uint8_t { replace, add, remove, sum, text, append, insert, pop, trim };

  // Returns nullopt for all other writes, including one that sets a whole document.
  static std::optional<DocumentEdit> of(const Write& write);

  // Returns true if the result does not depend on the value that the place had.
  bool assigns() const { return kind <= Kind::remove; }
  bool changes_members() const { return kind == Kind::add || kind == Kind::remove; }
  bool discards() const { return assigns() || kind >= Kind::pop; }
  // `entry` is that of the key. The result refers to nothing if the place does not exist.
  documents::Value target_in(const store::Entry* entry) const;
  // Returns the command that makes the edit, or nullopt if the document has no place for it.
  std::optional<Command> command_for(const store::Entry* entry) const;
  Conflict loss(unsigned database, Bytes site) const;

  Kind kind;
  Command words;
  documents::Location location{};
  std::size_t index = 0;              // of an insertion or a pop
  mutable std::string found_index{};  // the last result of command_for() may point to it
};

}  // namespace banyan::active
