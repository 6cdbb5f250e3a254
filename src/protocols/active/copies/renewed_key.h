// What a replay (replayed_key.h) does if one side has renewed a key or field, and the other side
// has deleted it because it had expired there. As in a merge, such an expiry has no effect
// (expiry.h).
//
// Threads   The caller is alone on the node. `entry` is always their value of the key.
#pragma once

#include "protocols/active/copies/replayed_key.h"

namespace banyan::active {

bool is_expiry_of_key(const ReplayedKey::Step& step);
// Returns true if the first expiry at this site also ends the key in the other site's copy. That is
// the case if this site had deleted the key before, or had itself set the deadline that expired,
// and nothing shows that the other site has set a later deadline meanwhile.
bool ends_by_our_deadline(const ReplayedKey& key, const store::Entry* entry);
// Removes those of our expiries that they have outlived, so that our earlier writes count too.
void drop_outlived_expiries(ReplayedKey& key, const store::Entry* entry, UnixMs now);

// Removes our writes to the expired fields that we have created, if they have their own.
void drop_expired_fields(ReplayedKey& key, const store::Entry* entry, UnixMs now);
// Returns true if they have given the field a longer lifetime than this write of ours does.
bool is_outlived(const Edit& field_deadline, Bytes field, const ReplayedKey& key,
                 const store::Entry* entry);

// If they have dropped a key that we have renewed, returns the renewal.
std::optional<ReplayedKey::Step> find_lost_renewal(const ReplayedKey& key,
                                                   const store::Entry* entry, UnixMs now);
// Returns true if they may have merged our renewal only after they had begun the key anew.
bool may_await_revival(const ReplayedKey& key, UnixMs now);
// Returns their writes without those that concern the key's lifetime, in the order of their times.
std::vector<ReplayedKey::Step> their_other_writes(const ReplayedKey& key);

// The same for the fields of a hash.
struct LostFields {
  std::vector<std::vector<std::string>> commands{};  // these put the fields back
  bool has_conflict = false;  // they have written one of the fields anew, which is left to them
};
LostFields find_lost_fields(const ReplayedKey& key, const store::Entry* entry, UnixMs now);

}  // namespace banyan::active
