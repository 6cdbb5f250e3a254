// Reads what the JSON gateway of etcd answers.
//
// Vocabulary   An error has a *status code* of gRPC and a message. Up to version 3.5 the gateway
//              sends {"error":TEXT,"message":TEXT,"code":N}, and later versions leave "error" out.
//              A streaming method such as lease/keepalive sends {"result":{...}} or {"error":{...}}
//              on each line, possibly with HTTP status 200. Refusals by the HTTP server, or by a
//              proxy in front of it, are plain text.
// Invariants   A cause is one short line, is never empty, and does not contain the secret.
// Threads      None; pure functions.
// Failure      Whatever is not a reply of etcd becomes an EtcdRefusal.
#pragma once

#include <expected>
#include <string>

#include "base/http_client.h"
#include "resp/value.h"

namespace banyan::dashboard {

struct EtcdRefusal {
  enum class Kind : std::uint8_t {
    token,       // the request needs a token, or a newer one; it was not carried out
    no_logins,   // authentication is not enabled
    request,     // it was not carried out, because it is too large or otherwise invalid
    denied,      // it was not carried out, because the user or the certificate is not accepted
    full,        // etcd may have carried out the very write that exceeded its quota
    unavailable  // it may have been carried out, and another server may do better
  };

  Kind kind;
  std::string cause;
};

// `secret` is the password or the token that the request contained, if any.
std::expected<resp::Value, EtcdRefusal> read_etcd_reply(const HttpResponse& response, Bytes secret);

}  // namespace banyan::dashboard
