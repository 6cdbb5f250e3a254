// What WAIT, WAITAOF and WAITSITES share: a client waits until enough others have its writes.
//
// Threads   Called by the handler of a command.
#pragma once

#include "node/clients/deferred.h"
#include "node/log/acknowledgements.h"

namespace banyan::node {

inline constexpr Bytes kNoLocalFile =
    "WAITAOF cannot be used when numlocal is set but appendonly is disabled.";

void write_copies(resp::ReplyWriter& reply, const log::Release& reached, bool on_disk);

// Replies to `client` when `need` is met, or its deadline has passed. `if_demoted` is the error
// that it gets if this node becomes a replica first.
void await_copies(commands::Call& call, const DeferredReply& client, Acknowledgements& copies,
                  const log::Need& need, const char* if_demoted);

}  // namespace banyan::node
