// Values as commands that make a key from nothing: for append-only files without a snapshot, slot
// moves, the relay and restores. A big collection takes many commands of a bounded size, and so
// does an opaque value that is sent as a recipe (data/encodings/recipe.h).
//
// Threads   None; the caller owns the entry, or holds its partition's lock.
#pragma once

#include <string>

#include "data/encodings/recipe.h"
#include "data/persist/value_progress.h"
#include "data/store/entry.h"

namespace banyan::persist {

struct CommandForm {
  encodings::Division division = {};
  // A piece may end within a long argument. Otherwise it consists of whole commands.
  bool cuts_commands = false;
};

// Writes all of the entry, the expiry too, and divides no opaque value.
void append_as_commands(std::string& out, const store::Entry& entry);
// Writes a piece of it (value_progress.h) under the name `key`, and returns true if it was the
// last.
bool append_as_commands(std::string& out, const store::Entry& entry, Bytes key,
                        const CommandForm& form, ValueProgress& progress);

// Whether the commands for this entry include one that carries the whole value.
bool is_one_command(const store::Entry& entry, const encodings::Division& division);

}  // namespace banyan::persist
