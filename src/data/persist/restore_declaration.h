// The declaration of a restore: a file that has the name of a snapshot or of an append-only
// directory, followed by ".restore". It tells the next server that starts there that an
// administrator has chosen those data, however old they are.
//
// Vocabulary   A person leaves the file empty. A program writes the time into it, because Redis and
//              versions before 0.3 neither obey nor remove a declaration. It has *lapsed* if a
//              server has saved data after that time.
// Threads      None. The calls block on the disk.
// Failure      Errc::io.
#pragma once

#include <optional>
#include <string>

#include "base/number.h"
#include "base/text_file.h"

namespace banyan::persist {

inline std::string declaration_of(const std::string& restored) { return restored + ".restore"; }

inline Result<> declare_restore(Files& files, const std::string& restored, UnixMs now) {
  return write_whole_file(files, declaration_of(restored), std::to_string(now) + '\n');
}

// `saved` is the latest cut of the snapshot and the base in that directory.
inline bool has_lapsed(Files& files, const std::string& restored, std::optional<UnixMs> saved) {
  const std::string text = read_whole_file(files, declaration_of(restored)).value_or("");
  const std::optional<UnixMs> declared = parse_int(trim(text));
  return declared && saved > declared;
}

}  // namespace banyan::persist
