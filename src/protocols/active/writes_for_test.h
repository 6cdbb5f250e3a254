// Random writes of every kind to a few keys, for the tests and the simulation of active sites.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/rng.h"

namespace banyan::active {

using TestWords = std::vector<std::string>;

// "SET k a; INCR k"
inline std::vector<TestWords> commands_in(Bytes text) {
  std::vector<TestWords> commands(1);
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = std::min(text.find_first_of(" ;", at), text.size());
    if (end > at) commands.back().emplace_back(text.substr(at, end - at));
    if (end < text.size() && text[end] == ';') commands.emplace_back();
    at = end + 1;
  }
  std::erase(commands, TestWords());
  return commands;
}

// k, o, f: keys. n, m: numbers below 100 and 3. r: a real. t, l: a short and a long time. i: an ID.
inline constexpr Bytes kTestWritesOfAnyType =
    "DEL k; DEL k o; PEXPIRE k t; PERSIST k; PEXPIRE k l GT; RENAME k o; COPY o k REPLACE";
inline constexpr Bytes kTestWrites[] = {
    "SET k n; SET k n PX t; SET k n KEEPTTL; INCR k; DECRBY k n; GETDEL k; MSET k n o m",
    "APPEND k m; SETRANGE k m n; SETBIT k n 1; SETBIT k m 0; INCRBYFLOAT k r; INCR k; SET k n;"
    "BITFIELD k INCRBY u8 0 n; BITFIELD k OVERFLOW SAT INCRBY u4 n m SET i3 m m",
    "HSET k m n; HINCRBY k m n; HINCRBYFLOAT k m r; HDEL k m; HSETNX k m n;"
    "HPEXPIRE k l FIELDS 2 m 0; HPEXPIRE k t FIELDS 1 m; HPERSIST k FIELDS 1 m; HGET k m",
    "SADD k m; SADD k m n; SREM k m; SPOP k; SMOVE k o m; SUNIONSTORE o k",
    "ZADD k n m; ZINCRBY k r m; ZREM k m; ZADD k GT n m n x; ZPOPMIN k; ZREMRANGEBYSCORE k 0 n;"
    "GEOADD k n m m",
    "RPUSH k n; LPUSH k n m; RPUSH k m n m; LPOP k; RPOP k m; LTRIM k m 8; LREM k -2 m; LSET k m n;"
    "LINSERT k BEFORE m n; LINSERT k AFTER m n; LMOVE k o LEFT RIGHT; RPOPLPUSH k k",
    "XADD k * a n; XADD k MAXLEN 4 * a n; XADD k i a n; XDEL k i; XTRIM k MAXLEN m; XACK k g i;"
    "XGROUP CREATE k g 0 MKSTREAM; XREADGROUP GROUP g m COUNT 2 STREAMS k >;"
    "XGROUP DESTROY k g; XGROUP SETID k g i; XGROUP DELCONSUMER k g m; XAUTOCLAIM k g m 0 0 COUNT "
    "1;"
    "XREADGROUP GROUP g m NOACK STREAMS k >; XGROUP CREATE k g $",
    "PFADD k n; PFCOUNT k; PFMERGE k o; BF.ADD f n; BF.MADD f n m r; DEL f",
    R"(JSON.SET k $ {"a":1,"l":[1,[2],3],"o":{"a":0.1},"s":""} NX; JSON.SET k $ {"l":[],"a":2};)"
    R"(JSON.SET k $ {"a":1,"o":{}} NX; JSON.STRAPPEND k $.s "x";)"
    R"(JSON.MERGE k $ {"a":null,"o":{"b":1}};)"
    "JSON.SET k a n; JSON.SET k a m; JSON.MSET k b n o $ [1]; JSON.SET k o {}; JSON.SET k o.a n;"
    "JSON.SET k l[1] n; JSON.DEL k a; JSON.DEL k o; JSON.DEL k l; JSON.NUMINCRBY k $..* n;"
    "JSON.NUMINCRBY k a r; JSON.ARRAPPEND k l n; JSON.ARRINSERT k l m n; JSON.ARRPOP k l m;"
    "JSON.ARRTRIM k l m 2"};
// One more mixes the types on one key.
inline constexpr unsigned kTestFamilies = std::size(kTestWrites) + 1;

// Only some seeds of a world use the last family, which has the documents. The others, including
// those in sim/seeds, thus go on playing the histories for which they were kept.
constexpr unsigned families_for(std::uint64_t seed) {
  return kTestFamilies - (seed % 6 == 3 ? 0 : 1);
}

// All keys begin with `tag`.
inline TestWords draw_write(Rng& rng, unsigned family, const std::string& tag,
                            unsigned families = kTestFamilies) {
  const auto number = [&](std::uint64_t below) { return std::to_string(rng.below(below)); };
  const std::string key = tag + std::to_string(family);
  const std::map<std::string, std::string> values{{"k", key},
                                                  {"o", key + "o"},
                                                  {"f", key + "f"},
                                                  {"n", number(100)},
                                                  {"m", number(3)},
                                                  {"r", number(100) + ".1"},
                                                  {"t", number(3000)},
                                                  {"l", "100000" + number(10)},
                                                  {"i", "1-" + number(40)}};
  if (family == families - 1) family = static_cast<unsigned>(rng.below(family));
  const auto all = commands_in(rng.chance(0.12) ? kTestWritesOfAnyType : kTestWrites[family]);
  TestWords words = all[rng.below(all.size())];
  for (std::string& word : words)
    if (values.contains(word)) word = values.at(word);
  return words;
}

}  // namespace banyan::active
