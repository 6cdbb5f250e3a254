// The commands with which a site begins or ends a lifetime, or revives data. The rules are under
// "Expiry" in docs/internals/protocols/active-sites.md.
//
// Formats      The notes are of kinds that all versions count as parts of a write. Version 0.4.0
//              takes each expiry for a shared one. The command of a revival only repeats the
//              deadline, so replicas and loaders can run it.
// Threads      None; pure functions.
#pragma once

#include "protocols/active/edit.h"

namespace banyan::active {

// A key, or one field of it.
struct Lifetime {
  Bytes key;
  std::optional<Bytes> field{};

  // Returns the key or field that an expiry removes.
  static Lifetime of(const Edit& expiry);
  // `entry` is the entry of the key. Returns nullopt if the key or field is missing.
  std::optional<UnixMs> deadline_in(const store::Entry* entry) const;
  std::string deadline_command(UnixMs deadline) const;
  std::string expiry_command(UnixMs deadline) const;  // a shared one
  // These require that the key or field exists. The first returns the commands that create it.
  std::string value_in(const store::Entry& entry) const;
  std::string revival_command(const store::Entry& entry, const Dot& expiry) const;
};

inline bool has_passed(UnixMs deadline, UnixMs now) {
  return deadline != kNoExpiry && deadline < now;
}
inline bool has_passed(UnixMs deadline, const Dot& at) {
  return has_passed(deadline, static_cast<UnixMs>(at.time / kTimePerMs));
}

// A write that creates a key or field is logged with its name in capitals except for one small
// letter, so the mark takes no bytes. Like every server, a site ignores the case when it runs it.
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
