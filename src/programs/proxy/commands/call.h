// Call: what the handler of a command that the proxy answers itself receives: the client, the
// request, and shorthands for the common replies.
//
// Invariants   A handler adds one reply to the client's queue; only CLIENT REPLY OFF and SKIP add
//              none. A handler that answers later reserves its place with ReplyQueue::begin(), and
//              may use the client then only if PendingReply::is_awaited() returns true.
// Threads      Only the worker's thread uses it.
// Failure      A handler reports errors as replies.
#pragma once

#include <span>

#include "programs/proxy/core/client.h"
#include "programs/proxy/core/reply_text.h"
#include "programs/proxy/core/request.h"

namespace banyan::proxy {

struct Call {
  Client& client;
  Request request;

  Words words() const { return request.words; }
  int protocol() const { return client.login().protocol(); }

  void reply(Bytes encoded) const { client.replies().add(encoded); }
  void reply_ok() const { reply(kOkReply); }
  // `text` starts with the error code.
  void reply_error(Bytes text) const { reply(encode_error(text)); }
  // Reports a wrong number of arguments for the command `name`.
  void reply_arity(Bytes name) const;
  // Reports that a name contains forbidden characters. `what` says which kind of name it is.
  void reply_bad_name(Bytes what) const;
  void reply_bulk(Bytes text) const;
  void reply_help(std::span<const char* const> lines) const;
};

using Handler = void (*)(const Call& call);

}  // namespace banyan::proxy
