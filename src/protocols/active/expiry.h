// The commands with which a site ends a lifetime or revives data. The rules are under
// "Expiry" in docs/internals/protocols/active-sites.md.
//
// Formats      A note in front of the command says which of them it is (journal/notes.h). The
//              command of a revival only repeats the deadline, so replicas and loaders can run it.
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

}  // namespace banyan::active
