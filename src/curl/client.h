// The HttpClient of base/http_client.h, implemented with libcurl's multi interface. A program that
// needs HTTP requests links this folder, and its main() plugs the client in:
//
//     env.set_http_client_factory(curl::make_client);
//
// docs/decisions/0032-http-requests-go-through-libcurl.md lists the defaults of libcurl that are
// turned off.
//
// Invariants   libcurl never waits and starts no thread. The loop watches its sockets, and the
//              loop's Resolver looks up host names for it. The only blocking calls are the reads of
//              certificate and key files for an HTTPS request.
// Threads      The event loop's thread.
// Failure      make_client() fails if libcurl cannot be initialised. For requests, see HttpClient.
#pragma once

#include <memory>

#include "base/http_client.h"
#include "net/polling_loop.h"

namespace banyan::curl {

Result<std::unique_ptr<HttpClient>> make_client(net::PollingLoop& loop);

}  // namespace banyan::curl
