// The hash functions with which clients and proxies distribute keys over servers. Each returns
// exactly the same results as the program from which it is taken, including its quirks, so that
// existing keys are found.
//
// Threads   Pure functions.
#pragma once

#include <cstdint>
#include <optional>

#include "base/bytes.h"

namespace banyan::topology {

enum class Hash : std::uint8_t {
  // Twemproxy's 32-bit functions, under the names that its configuration file uses.
  one_at_a_time,
  md5,
  crc16,
  crc32,
  crc32a,
  fnv1_64,
  fnv1a_64,
  fnv1_32,
  fnv1a_32,
  hsieh,
  murmur,
  jenkins,
  slot,      // the 16-bit CRC16 of Redis Cluster
  murmur64,  // MurmurHash64A with the seed of Jedis
  xxhash64,  // as in go-redis
};

std::uint64_t hash(Hash function, Bytes text);
std::optional<Hash> find_hash(Bytes name);

}  // namespace banyan::topology
