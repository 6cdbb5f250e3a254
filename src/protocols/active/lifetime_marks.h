// How the log shows that a write begins a lifetime, or is a revival (expiry.h).
//
// Without the mark, a site that creates the same key with a longer lifetime would seem to renew
// data that it never had. The mark is a small letter in the command's name, so it takes no bytes.
//
// Threads   None; pure functions.
#pragma once

#include "protocols/active/journal/section.h"

namespace banyan::active {

// A write that creates a key, or an increment that creates a field, is logged with its name in
// capitals except for one small letter. Like every server, a site ignores the case when it runs it.
enum class Beginning : std::uint8_t { none, key, field };
std::string marked_name(Bytes name, Beginning beginning);
Beginning beginning_in(Bytes name);
// A marked write ends whatever else had that name. In a replay, the mark is that of another time.
inline Beginning ended_by(const Write& write) {
  return write.origin.time == 0 ? beginning_in(write.words[0]) : Beginning::none;
}

struct Revival {
  Dot expiry;      // the expiry that it answers
  Bytes commands;  // these create the key or field

  std::string note() const;  // the argument of the PING that precedes its command
  static std::optional<Revival> of(const Write& write);
  // Returns false if no write of the section can be a revival.
  static bool may_be_in(const Section& section);
};

}  // namespace banyan::active
