// Notes: what an active site says in its replication log beside the writes. A note is the argument
// of a PING, which replicas and loaders of every make pass over.
//
// Threads   None; pure functions.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "base/bytes.h"

namespace banyan::active {

enum class Note : char {
  // What changes the state of the site (site.h).
  stamp = 't',     // "writer:milliseconds" of the own writes behind it; 0: the node is no site
  slots = 's',     // that own writes belong to from here on
  merged = 'm',    // a section of another writer; the rest of the transaction is its outcome
  replaced = 'x',  // all that is known of some slots; the rest of the transaction are their keys
  own = 'o',       // ends what these two began: own writes follow, which must not be lost alone
  trimmed = 'r',   // the journal was trimmed
  given_up = 'f',  // the sites for which nothing is kept
  homes = 'h',     // that have moved (home_moves.h)
  due = 'd',       // a repair that the primary will write, and that only its keyspace has shown
  // Parts of sections (section.h).
  gap = 'g',     // writes to other slots are left out: the next one begins at this position
  floor = 'c',   // raises the floor (progress.h)
  list = 'l',    // the next write: the length of the list before it, and the places that it changed
  below = 'b',   // the next write, XTRIM MAXLEN, has removed the entries below this ID
  whole = 'w',   // the next write, a DEL, and so many bytes behind it are one value
  repair = 'p',  // the next write repeats a value, and replaces nothing (key_history.h)
};

inline constexpr Bytes kNotePrefix = "active:";

inline std::string note_text(Note kind, Bytes content = {}) {
  std::string text(kNotePrefix);
  text += static_cast<char>(kind);
  return text += content;
}

struct NoteView {
  Note kind;
  Bytes content;
};

// `words`: of a PING.
inline std::optional<NoteView> read_note(std::span<const Bytes> words) {
  if (words.size() != 2 || words[1].size() <= kNotePrefix.size() ||
      !words[1].starts_with(kNotePrefix))
    return std::nullopt;
  return NoteView{static_cast<Note>(words[1][kNotePrefix.size()]),
                  words[1].substr(kNotePrefix.size() + 1)};
}

}  // namespace banyan::active
