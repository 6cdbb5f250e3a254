// Reads the file of Twemproxy (nutcracker.yml), with some keys more. docs/proxy/twemproxy.md has
// them all.
//
// Invariants   Pools, and the servers of each, are in Twemproxy's order: by the length of their
//              names, then by their bytes.
//              What Twemproxy accepts means the same, or is refused: memcached, and slips that it
//              overlooks. Where the meaning may surprise, Settings::warnings says so.
// Threads      A pure function.
// Failure      A text that says the line and the key, never a password.
#pragma once

#include "proxy_settings/settings.h"

namespace banyan::proxy {

Result<Settings> read_nutcracker_file(Bytes text);

}  // namespace banyan::proxy
