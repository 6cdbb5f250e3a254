// The replies by which the proxy says that it has no result for a request.
//
// The proxy uses TRYAGAIN because several client libraries already retry it, while they would treat
// a new code as fatal.
//
// Vocabulary   Such a reply has one of two *outcome codes*. After TRYAGAIN the request has not run
//              and never will. After UNCERTAIN it may have run, wholly or in part. The code ERR is
//              left to wrong requests, because some clients return it as an ordinary value. Only a
//              pool without Pool::has_outcome_codes uses ERR for everything.
// Threads      These are pure functions.
#pragma once

#include <string>

#include "client/request.h"
#include "programs/proxy/core/backends.h"

namespace banyan::proxy {

constexpr const char* kCrossSlot = "CROSSSLOT Keys in request don't hash to the same slot";

// Returns the server's NOAUTH if that is the cause of the error, and otherwise an empty text.
std::string demand_for_login(const Error& error);

// A missing login keeps the code NOAUTH, because trying again cannot help.
std::string encode_failure(const Pool& pool, const client::Failure& failure);

// Two failures arrive in the form of an error reply: a server has refused the proxy's connection,
// or the real reply was too large. Returns such a reply with its outcome code if the code that it
// has would mislead the client, and an empty string otherwise.
std::string with_outcome_code(const Backends& pool, Bytes error_reply, bool may_write);

// With --non-atomic, returns a CROSSSLOT reply with the remedies added. Returns an empty string for
// other replies and pools.
std::string with_advice(const Pool& pool, Bytes error_reply);

}  // namespace banyan::proxy
