// The last resort for a key that this site may have changed without a trace (replay.h). That is so
// if the site began with keys and no state, as after the restore of a backup, or if it has put
// writes to rest while it had forgotten the other site.
//
// Vocabulary   Our data are *outdated* if we lack confirmed writes (site.h) and they do not.
// The rule     Their value wins, and our writes that are still in the journal run again on it. Our
//              value is set aside unless the result is the same. Only if our data are not outdated,
//              and they are not known to have changed the key, it keeps our value where they have
//              none, or the same one with a shorter lifetime.
// Limits       Nobody knows whether a key that one site lacks was added or deleted. Outdated data
//              bring back no deleted key, but between other sites the addition is assumed.
// Threads      The caller is alone on the node.
#pragma once

#include "protocols/active/copies/replayed_key.h"

namespace banyan::active {

// Returns true if `entry` differs from `value`, which comes from whole_commands(), in data that
// have not expired.
bool differs(Bytes name, const store::Entry* entry, Bytes value, UnixMs now);

// The key existed here, and now has their value. Returns true if ours was written as a whole.
bool decide_untraced_key(unsigned database, Bytes name, ReplayedKey& key, bool is_outdated,
                         Replayed& out);

}  // namespace banyan::active
