// The keys of a pool in Twemproxy's file, read one by one into a draft of the pool.
//
// Threads   Pure functions.
// Failure   An error names the line and the key, and never contains a password.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "proxy_settings/sections.h"
#include "proxy_settings/settings.h"

namespace banyan::proxy {

enum class Distribution : std::uint8_t { ketama, modula, random };

// The values of a pool's keys, before they have been checked against each other.
struct PoolDraft {
  Pool pool;  // its servers are still missing
  std::vector<client::Origin> origins = {};
  std::vector<Address> sentinels = {}, cluster = {};
  topology::Hash hash = topology::Hash::fnv1a_64;
  std::string hash_name = "fnv1a_64", hash_tag = {};
  Distribution distribution = Distribution::ketama;
  bool speaks_redis = false, ejects = false;
  std::int64_t redis_db = 0, database = 0;
  std::set<std::string, std::less<>> keys = {};  // the keys that were given

  bool has(Bytes key) const { return keys.contains(key); }
};

Result<PoolDraft> read_keys(const Section& section);

// Parses a count or a duration, which must consist of digits only.
Result<std::int64_t> parse_count(Bytes text);

}  // namespace banyan::proxy
