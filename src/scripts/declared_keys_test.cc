#include "scripts/declared_keys.h"

#include <gtest/gtest.h>

#include "commands/keys/families.h"

namespace banyan::scripts {
namespace {

bool is_plain(Bytes code) {
  static const commands::Registry registry(keys::data_families());
  return uses_only_declared_keys(registry, code);
}

TEST(DeclaredKeys, scripts_that_name_their_keys_are_recognised) {
  for (const Bytes code : {
           "return redis.call('GET', KEYS[1])",
           "return 1",
           "local key = KEYS[1] local n = redis.call('incr', key) if n == 1 then "
           "redis.call('expire', key, ARGV[1]) end return n",
           "local call = redis.call return call('hmget', KEYS[1], 'a', 'b')",
           "for i, key in ipairs(KEYS) do redis.call('set', key, ARGV[i]) end",
           "redis.call('HSET', KEYS[1], unpack(ARGV)) -- KEYS[1] = 2",
           "redis.call('set', KEYS[tonumber(ARGV[1])], #KEYS)",
           "return redis.call('mget', KEYS[1], KEYS[2])",
           "return redis.call('no such command')",
           "local s = [[redis.call('get', 'x')]] return s",
           "return redis.status_reply('fine')",
       })
    EXPECT_TRUE(is_plain(code)) << code;
}

TEST(DeclaredKeys, whatever_may_use_another_key_is_not_plain) {
  for (const Bytes code : {
           "return redis.call('GET', 'other')",
           "return redis.call('GET', KEYS[1] .. ':x')",
           "return redis.call('GET', ARGV[1])",
           "return redis.call(ARGV[1], KEYS[1])",
           "return redis['call']('GET', 'x')",
           "local r = redis return r.call('GET', 'x')",
           "local key = KEYS[1] key = 'x' return redis.call('GET', key)",
           "local key = KEYS[1] local function f(key) return redis.call('GET', key) end",
           "local key = KEYS[1] for key = 1, 2 do redis.call('GET', key) end",
           "local key = KEYS[1] or 'x' return redis.call('GET', key)",
           "local a, key = KEYS[1] return redis.call('GET', key)",
           "KEYS[1] = 'x' return redis.call('GET', KEYS[1])",
           "KEYS[1], KEYS[2] = 'x', 'y' return redis.call('GET', KEYS[2])",
           "table.insert(KEYS, 1, 'x') return redis.call('GET', KEYS[1])",
           "local t = KEYS t[1] = 'x' return redis.call('GET', KEYS[1])",
           "return pcall(redis.call, 'GET', 'x')",
           "return loadstring(ARGV[1])()",
           "return _G.redis.call('GET', 'x')",
           "return redis.call('KEYS', '*')",
           "return redis.call('RANDOMKEY')",
           "return redis.call('SORT', KEYS[1], 'BY', 'x*')",
           "return redis.call('mget', KEYS[1], unpack(ARGV))",
           "return redis.call('mget', KEYS[1], ...)",
           "return redis.call('zunionstore', KEYS[1], ARGV[1], KEYS[2])",
           "return redis.call('\\103et', 'x')",
           "local call = redis.call call = redis.pcall return call('get', 'x')",
           "return redis.call('get', 'x",
           "return redis.call('mset', KEYS[1], unpack{'1', 'other', '2'})",
           "return redis.call('object', ARGV[1], 'other')",
           "return redis.call('georadius', KEYS[1], 0, 0, 1, 'km', ARGV[1], 'other')",
           "return redis.call('xread', ARGV[1], 'other', 'streams', KEYS[1], '0')",
           "-- a comment\rreturn redis.call('GET', 'other')",
           "return redis.call([[\nGET]], 'other')",
       })
    EXPECT_FALSE(is_plain(code)) << code;
}

}  // namespace
}  // namespace banyan::scripts
