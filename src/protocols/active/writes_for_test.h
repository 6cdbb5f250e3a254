// Random writes of every kind to a few keys, for the tests and the simulation of active sites.
#pragma once

#include <string>
#include <vector>

#include "base/rng.h"

namespace banyan::active {

using TestWords = std::vector<std::string>;

// The families of draw_write(). The last one mixes types on one key.
inline constexpr unsigned kTestFamilies = 9;

// All keys begin with `tag`.
inline TestWords draw_write(Rng& rng, unsigned family, const std::string& tag) {
  const std::string n = std::to_string(rng.below(100)), m = std::to_string(rng.below(3));
  const std::string ms = std::to_string(rng.below(3000) + 1), real = n + ".1";
  const std::string key = tag + std::to_string(family), other = key + "b";
  const std::string id = "1-" + std::to_string(rng.below(40) + 1);
  const auto one_of = [&](std::initializer_list<TestWords> all) {
    return all.begin()[rng.below(all.size())];
  };
  if (rng.chance(0.12))
    return one_of({{"DEL", key},
                   {"DEL", key, other},
                   {"PEXPIRE", key, ms},
                   {"PERSIST", key},
                   {"PEXPIRE", key, "1000000", "GT"},
                   {"RENAME", key, other},
                   {"COPY", other, key, "REPLACE"}});
  switch (family == kTestFamilies - 1 ? rng.below(family) : family) {
    case 0:
      return one_of({{"SET", key, n},
                     {"SET", key, n, "PX", ms},
                     {"SET", key, n, "KEEPTTL"},
                     {"INCR", key},
                     {"DECRBY", key, n},
                     {"GETDEL", key},
                     {"MSET", key, n, other, m}});
    case 1:
      return one_of({{"APPEND", key, m},
                     {"SETRANGE", key, m, n},
                     {"SETBIT", key, n, "1"},
                     {"SETBIT", key, m, "0"},
                     {"INCRBYFLOAT", key, real},
                     {"INCR", key},
                     {"BITFIELD", key, "INCRBY", "u8", "0", n},
                     {"SET", key, n}});
    case 2:
      return one_of({{"HSET", key, m, n},
                     {"HINCRBY", key, m, n},
                     {"HINCRBYFLOAT", key, m, real},
                     {"HDEL", key, m},
                     {"HSETNX", key, m, n},
                     {"HPEXPIRE", key, "1000000" + n, "FIELDS", "2", m, "0"}});
    case 3:
      return one_of({{"SADD", key, m},
                     {"SADD", key, m, n},
                     {"SREM", key, m},
                     {"SPOP", key},
                     {"SMOVE", key, other, m},
                     {"SUNIONSTORE", other, key}});
    case 4:
      return one_of({{"ZADD", key, n, m},
                     {"ZINCRBY", key, real, m},
                     {"ZREM", key, m},
                     {"ZADD", key, "GT", n, m, n, "x"},
                     {"ZPOPMIN", key},
                     {"ZREMRANGEBYSCORE", key, "0", n},
                     {"GEOADD", key, n, m, m}});
    case 5:
      return one_of({{"RPUSH", key, n},
                     {"LPUSH", key, n, m},
                     {"RPUSH", key, m, n, m},
                     {"LPOP", key},
                     {"RPOP", key, m},
                     {"LTRIM", key, m, "8"},
                     {"LREM", key, "-2", m},
                     {"LINSERT", key, "BEFORE", m, n},
                     {"LINSERT", key, "AFTER", m, n},
                     {"LSET", key, m, n},
                     {"LMOVE", key, other, "LEFT", "RIGHT"},
                     {"RPOPLPUSH", key, key}});
    case 6:
      return one_of({{"XADD", key, "*", "f", n},
                     {"XADD", key, "MAXLEN", "4", "*", "f", n},
                     {"XADD", key, id, "f", n},
                     {"XDEL", key, id},
                     {"XTRIM", key, "MAXLEN", m},
                     {"XGROUP", "CREATE", key, "g", "0", "MKSTREAM"},
                     {"XACK", key, "g", id},
                     {"XREADGROUP", "GROUP", "g", m, "COUNT", "2", "STREAMS", key, ">"}});
    default:
      return one_of({{"PFADD", key, n},
                     {"PFCOUNT", key},
                     {"PFMERGE", key, other},
                     {"BF.ADD", key + "f", n},
                     {"DEL", key + "f"}});
  }
}

}  // namespace banyan::active
