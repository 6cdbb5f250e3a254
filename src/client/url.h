// Parses the URLs that users write for one server, a Sentinel group or a cluster:
//
//   redis://[user:password@]host[:port][/database]       rediss:// with TLS
//   redis://first,second                                 a primary and its replicas
//   unix:///path/to/socket[?db=1]
//   redis+sentinel://s1[:port],s2/group[/database]       26379 without a port
//   redis+cluster://node1[:port],node2
//
// Names and passwords may be percent-encoded, and IPv6 addresses are enclosed in brackets. Except
// for a Unix socket, a URL may end with parameters, which keep passwords out of the URL:
//
//   redis+sentinel://app@s1/group?password-file=/a&sentinel-user=ops&sentinel-password-file=/b
//
// Threads   None; the functions keep no state.
#pragma once

#include "client/deployment.h"

namespace banyan::client {

// Returns a deployment with one origin.
Result<Deployment> parse_url(Bytes url);

// Sets the passwords whose files the URL has named.
Result<> read_password_files(Files& files, Deployment& deployment);

// Returns whether two URLs agree in TLS, user, password and database. A Router has only one value
// for each of these.
bool have_same_login(const Deployment& first, const Deployment& second);

}  // namespace banyan::client
