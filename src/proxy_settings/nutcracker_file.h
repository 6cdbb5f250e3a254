// Reads Twemproxy's configuration file (nutcracker.yml), with some additional keys.
// docs/proxy/twemproxy.md lists all keys.
//
// Invariants   The pools, and the servers of each pool, are in Twemproxy's order: by the length of
//              their names, and then by their bytes.
//              A file that Twemproxy accepts either has the same meaning here or is refused. Pools
//              for memcached are refused, and so are mistakes that Twemproxy overlooks. Where the
//              meaning may be surprising, Settings::warnings says so.
// Threads      A pure function.
// Failure      An error names the line and the key, and never contains a password.
#pragma once

#include "proxy_settings/settings.h"

namespace banyan::proxy {

Result<Settings> read_nutcracker_file(Bytes text);

}  // namespace banyan::proxy
