// Expiry between sites, and the commands with which a site ends a lifetime or revives data.
//
// If an expiry travelled as a plain deletion, it would wipe sessions that another site has renewed.
// Hiding expired data until all sites agree would fill the memory during an outage. Writing the
// renewed key again would beat concurrent deletions, and bring popped elements back.
//
// The rule     The end of a lifetime is not a write. It stands only if no other site has renewed
//              the key or field in time (renewals.h).
// How it works A site that deletes expired data while a renewal may be on its way logs an *expiry*,
//              which is a removal that names the deadline. Other sites merge it like any removal,
//              unless they hold the data with a renewal that its author had not seen. Such a site
//              keeps the data, and answers in the same transaction with a *revival*, which carries
//              them to the sites that have dropped them. A revival adds nothing of its own: it only
//              shows again what the expiry had removed, so concurrent writes act on it as if the
//              data had never been gone.
//              An expiry also holds the value, if that is small and other sites may have had it. A
//              site that gets the renewal after the expiry *recalls* the data from there, and
//              writes a revival too. The renewal then counts even if its own site is lost.
// Formats      The notes are of kinds that all versions count as parts of a write. The command of a
//              revival only repeats the deadline, so replicas and loaders can run it.
// Threads      None; pure functions.
#pragma once

#include "protocols/active/edit.h"
#include "protocols/active/lifetime_marks.h"

namespace banyan::active {

// A key, or one field of it.
struct Lifetime {
  Bytes key;
  std::optional<Bytes> field{};

  // Returns the key or field that an expiry removes.
  static Lifetime of(const Edit& expiry);
  // `entry` is the entry of the key. Returns nullopt if the key or field is missing.
  std::optional<UnixMs> deadline_in(const store::Entry* entry) const;
  // The following require that the key or field exists. This one returns the commands that create
  // it.
  std::string value_in(const store::Entry& entry) const;
  std::string expiry_note(const store::Entry& entry, UnixMs deadline, bool may_be_shared) const;
  std::string expiry_command(const store::Entry& entry) const;
  // The same for data that have lost this deadline in a merge.
  std::string expiry_command(const store::Entry& entry, UnixMs deadline) const;
  std::string revival_command(const store::Entry& entry, const Dot& expiry) const;
  std::string revival_command(Bytes value, UnixMs deadline, const Dot& expiry) const;
};

inline bool has_passed(UnixMs deadline, UnixMs now) {
  return deadline != kNoExpiry && deadline < now;
}

inline bool has_passed(UnixMs deadline, const Dot& at) {
  return has_passed(deadline, static_cast<UnixMs>(at.time / kTimePerMs));
}

}  // namespace banyan::active
