// Notes: the metadata that an active site writes to its replication log along with the writes. A
// note is the argument of a PING, which the replicas and loaders of every product ignore.
//
// Threads   None; pure functions.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "base/bytes.h"

namespace banyan::active {

enum class Note : char {
  // These notes change the state of the site (site.h).
  stamp = 't',  // "writer:milliseconds" of the own writes that follow; writer 0: not a site
  // The slots that own writes belong to from here on, and whether the new ones contain keys. Keys
  // without a state count as a history that no other site has.
  slots = 's',
  // A section of another writer. The rest of the transaction is the outcome of its merge.
  merged = 'm',
  // The complete state of some slots. The rest of the transaction holds their keys.
  replaced = 'x',
  // Ends the outcome that `merged` or `replaced` began. Own writes follow in the same transaction,
  // because they must not be lost separately.
  own = 'o',
  trimmed = 'r',    // the sections to trim, the stable writes, and the confirmed ones
  given_up = 'f',   // the sites for which no writes are kept
  homes = 'h',      // the homes that have moved (home_moves.h)
  lost = 'k',       // writes that are at rest in another site, and that this site was found to lack
  protocols = 'q',  // the version of the protocol that each other site spoke last
  // A repair that the primary will write. Replicas cannot derive it, because the need showed only
  // when the primary changed its keyspace.
  due = 'd',
  // These notes are parts of sections (section.h).
  gap = 'g',     // writes to other slots are omitted; the next write begins at this position
  floor = 'c',   // raises the floor (progress.h)
  cover = 'v',   // begins a section that has a Cover
  origin = 'i',  // the write that the following ones replay; only a time for whole keys
  // The length of the list before the next write, and the indexes that the write changed. If the
  // write does not name the elements that it removes, their hashes follow after a #.
  list = 'l',
  // What the next write has removed: for XTRIM MAXLEN, the entries below this ID, and for an
  // expiry (expiry.h), data with this deadline. A final expiry has no content. In one that parks
  // its data, kParkedMark and their value follow.
  below = 'b',
  // The next write, a DEL, and this many bytes after it together write one value. If the content
  // begins with =, it holds the value itself, and the next write is a revival (expiry.h).
  whole = 'w',
  repair = 'p',  // the next write repeats a value, and replaces nothing (key_history.h)
};

inline constexpr Bytes kNotePrefix = "active:";
// The text after the = is read as the commands of the value, in which this PING has no effect. An
// expiry whose mark has "pING" instead is a shared one.
inline constexpr Bytes kParkedMark = "=*1\r\n$4\r\nPING\r\n";

inline std::string note_text(Note kind, Bytes content = {}) {
  std::string text(kNotePrefix);
  text += static_cast<char>(kind);
  return text += content;
}

struct NoteView {
  Note kind;
  Bytes content;
};

// `words` are the words of a PING command.
inline std::optional<NoteView> read_note(std::span<const Bytes> words) {
  if (words.size() != 2 || words[1].size() <= kNotePrefix.size() ||
      !words[1].starts_with(kNotePrefix))
    return std::nullopt;
  return NoteView{static_cast<Note>(words[1][kNotePrefix.size()]),
                  words[1].substr(kNotePrefix.size() + 1)};
}

}  // namespace banyan::active
