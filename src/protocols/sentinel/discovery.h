// Discovery: Sentinels find each other by their hellos, and the newest configuration wins.
//
// Invariants   A primary is replaced only by one with a higher configuration epoch, or with the
//              same one after two failovers that were forced without a majority. There is one
//              Sentinel per run id, and per address.
// Threads      None.
// Failure      None: a hello of a group that we do not watch, or of ourselves, is ignored.
#pragma once

#include "protocols/sentinel/group.h"
#include "protocols/sentinel/hello.h"

namespace banyan::sentinel {

// For a hello that was sent to this Sentinel itself, and not over a member: whether it is about
// this group. Another group may have the same name, and one of its Sentinels may have had our
// address.
bool is_for_us(Group& group, const Hello& hello, const Step& step);

// `hello` is about this group and from another Sentinel.
void on_hello(Group& group, Hello hello, Step& step);

// Another Sentinel of this group has announced a new address.
void follow_sentinel(Group& group, const Hello& hello, Step& step);

}  // namespace banyan::sentinel
