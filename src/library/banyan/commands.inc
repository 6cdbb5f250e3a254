// Defines each common command once for all styles (see client.h). This file is included inside a
// class that provides go() and the template R, which is the return type of a call. Use call() for
// other commands and for rare options.
//
// A Word is one string or number, and Words is a list of any length, as in mget({"a", "b"}). The
// parameter `more` takes options, as in set("key", "value", {"EX", 60}).

// ---- Strings and bitmaps.
R<std::int64_t> append(Word key, Word value) { return go<std::int64_t>({"APPEND", key, value}); }
R<std::int64_t> bitcount(Word key, const Words& more = {}) {
  return go<std::int64_t>({"BITCOUNT", key}, more);
}
R<std::vector<std::optional<std::int64_t>>> bitfield(Word key, const Words& more = {}) {
  return go<std::vector<std::optional<std::int64_t>>>({"BITFIELD", key}, more);
}
R<std::int64_t> bitop(Word operation, Word to, const Words& keys) {
  return go<std::int64_t>({"BITOP", operation, to}, keys);
}
R<std::int64_t> bitpos(Word key, Word bit, const Words& more = {}) {
  return go<std::int64_t>({"BITPOS", key, bit}, more);
}
R<std::int64_t> decr(Word key) { return go<std::int64_t>({"DECR", key}); }
R<std::int64_t> decrby(Word key, Word by) { return go<std::int64_t>({"DECRBY", key, by}); }
R<std::optional<std::string>> get(Word key) { return go<std::optional<std::string>>({"GET", key}); }
R<std::int64_t> getbit(Word key, Word offset) { return go<std::int64_t>({"GETBIT", key, offset}); }
R<std::optional<std::string>> getdel(Word key) {
  return go<std::optional<std::string>>({"GETDEL", key});
}
R<std::optional<std::string>> getex(Word key, const Words& more = {}) {
  return go<std::optional<std::string>>({"GETEX", key}, more);
}
R<std::string> getrange(Word key, Word first, Word last) {
  return go<std::string>({"GETRANGE", key, first, last});
}
R<std::optional<std::string>> getset(Word key, Word value) {
  return go<std::optional<std::string>>({"GETSET", key, value});
}
R<std::int64_t> incr(Word key) { return go<std::int64_t>({"INCR", key}); }
R<std::int64_t> incrby(Word key, Word by) { return go<std::int64_t>({"INCRBY", key, by}); }
R<double> incrbyfloat(Word key, Word by) { return go<double>({"INCRBYFLOAT", key, by}); }
R<std::string> lcs(Word a, Word b) { return go<std::string>({"LCS", a, b}); }
R<std::vector<std::optional<std::string>>> mget(const Words& keys) {
  return go<std::vector<std::optional<std::string>>>({"MGET"}, keys);
}
R<bool> mset(const Words& keys_and_values) { return go<bool>({"MSET"}, keys_and_values); }
R<bool> msetnx(const Words& keys_and_values) { return go<bool>({"MSETNX"}, keys_and_values); }
R<bool> psetex(Word key, Word ms, Word value) { return go<bool>({"PSETEX", key, ms, value}); }
R<bool> set(Word key, Word value, const Words& more = {}) {
  return go<bool>({"SET", key, value}, more);
}
R<std::int64_t> setbit(Word key, Word offset, Word bit) {
  return go<std::int64_t>({"SETBIT", key, offset, bit});
}
R<bool> setex(Word key, Word seconds, Word value) {
  return go<bool>({"SETEX", key, seconds, value});
}
R<bool> setnx(Word key, Word value) { return go<bool>({"SETNX", key, value}); }
R<std::int64_t> setrange(Word key, Word offset, Word value) {
  return go<std::int64_t>({"SETRANGE", key, offset, value});
}
R<std::int64_t> strlen(Word key) { return go<std::int64_t>({"STRLEN", key}); }

// ---- Keys.
R<bool> copy(Word from, Word to, const Words& more = {}) {
  return go<bool>({"COPY", from, to}, more);
}
R<std::int64_t> del(const Words& keys) { return go<std::int64_t>({"DEL"}, keys); }
R<std::optional<std::string>> dump(Word key) {
  return go<std::optional<std::string>>({"DUMP", key});
}
R<std::int64_t> exists(const Words& keys) { return go<std::int64_t>({"EXISTS"}, keys); }
R<bool> expire(Word key, Word seconds, const Words& more = {}) {
  return go<bool>({"EXPIRE", key, seconds}, more);
}
R<bool> expireat(Word key, Word unix_seconds, const Words& more = {}) {
  return go<bool>({"EXPIREAT", key, unix_seconds}, more);
}
R<std::int64_t> expiretime(Word key) { return go<std::int64_t>({"EXPIRETIME", key}); }
R<std::vector<std::string>> keys(Word pattern) {
  return go<std::vector<std::string>>({"KEYS", pattern});
}
R<bool> persist(Word key) { return go<bool>({"PERSIST", key}); }
R<bool> pexpire(Word key, Word ms, const Words& more = {}) {
  return go<bool>({"PEXPIRE", key, ms}, more);
}
R<bool> pexpireat(Word key, Word unix_ms, const Words& more = {}) {
  return go<bool>({"PEXPIREAT", key, unix_ms}, more);
}
R<std::int64_t> pexpiretime(Word key) { return go<std::int64_t>({"PEXPIRETIME", key}); }
R<std::int64_t> pttl(Word key) { return go<std::int64_t>({"PTTL", key}); }
R<std::optional<std::string>> randomkey() { return go<std::optional<std::string>>({"RANDOMKEY"}); }
R<bool> rename(Word from, Word to) { return go<bool>({"RENAME", from, to}); }
R<bool> renamenx(Word from, Word to) { return go<bool>({"RENAMENX", from, to}); }
R<bool> restore(Word key, Word ttl_ms, Word data, const Words& more = {}) {
  return go<bool>({"RESTORE", key, ttl_ms, data}, more);
}
R<Page> scan(Word cursor, const Words& more = {}) { return go<Page>({"SCAN", cursor}, more); }
R<std::vector<std::optional<std::string>>> sort(Word key, const Words& more = {}) {
  return go<std::vector<std::optional<std::string>>>({"SORT", key}, more);
}
R<std::vector<std::optional<std::string>>> sort_ro(Word key, const Words& more = {}) {
  return go<std::vector<std::optional<std::string>>>({"SORT_RO", key}, more);
}
R<std::int64_t> touch(const Words& keys) { return go<std::int64_t>({"TOUCH"}, keys); }
R<std::int64_t> ttl(Word key) { return go<std::int64_t>({"TTL", key}); }
R<std::string> type(Word key) { return go<std::string>({"TYPE", key}); }
R<std::int64_t> unlink(const Words& keys) { return go<std::int64_t>({"UNLINK"}, keys); }

// ---- Hashes.
R<std::int64_t> hdel(Word key, const Words& fields) {
  return go<std::int64_t>({"HDEL", key}, fields);
}
R<bool> hexists(Word key, Word field) { return go<bool>({"HEXISTS", key, field}); }
R<std::optional<std::string>> hget(Word key, Word field) {
  return go<std::optional<std::string>>({"HGET", key, field});
}
R<std::map<std::string, std::string>> hgetall(Word key) {
  return go<std::map<std::string, std::string>>({"HGETALL", key});
}
R<std::int64_t> hincrby(Word key, Word field, Word by) {
  return go<std::int64_t>({"HINCRBY", key, field, by});
}
R<double> hincrbyfloat(Word key, Word field, Word by) {
  return go<double>({"HINCRBYFLOAT", key, field, by});
}
R<std::vector<std::string>> hkeys(Word key) { return go<std::vector<std::string>>({"HKEYS", key}); }
R<std::int64_t> hlen(Word key) { return go<std::int64_t>({"HLEN", key}); }
R<std::vector<std::optional<std::string>>> hmget(Word key, const Words& fields) {
  return go<std::vector<std::optional<std::string>>>({"HMGET", key}, fields);
}
R<std::optional<std::string>> hrandfield(Word key) {
  return go<std::optional<std::string>>({"HRANDFIELD", key});
}
R<Page> hscan(Word key, Word cursor, const Words& more = {}) {
  return go<Page>({"HSCAN", key, cursor}, more);
}
R<std::int64_t> hset(Word key, const Words& fields_and_values) {
  return go<std::int64_t>({"HSET", key}, fields_and_values);
}
R<bool> hsetnx(Word key, Word field, Word value) { return go<bool>({"HSETNX", key, field, value}); }
R<std::int64_t> hstrlen(Word key, Word field) { return go<std::int64_t>({"HSTRLEN", key, field}); }
R<std::vector<std::string>> hvals(Word key) { return go<std::vector<std::string>>({"HVALS", key}); }

// ---- Lists.
R<std::optional<std::string>> blmove(Word from, Word to, Word side, Word to_side, Word seconds) {
  return go<std::optional<std::string>>({"BLMOVE", from, to, side, to_side, seconds});
}
R<std::optional<std::pair<std::string, std::string>>> blpop(const Words& keys, Word seconds) {
  return go<std::optional<std::pair<std::string, std::string>>>({"BLPOP"}, keys, {seconds});
}
R<std::optional<std::pair<std::string, std::string>>> brpop(const Words& keys, Word seconds) {
  return go<std::optional<std::pair<std::string, std::string>>>({"BRPOP"}, keys, {seconds});
}
R<std::optional<std::string>> lindex(Word key, Word index) {
  return go<std::optional<std::string>>({"LINDEX", key, index});
}
R<std::int64_t> linsert(Word key, Word where, Word pivot, Word value) {
  return go<std::int64_t>({"LINSERT", key, where, pivot, value});
}
R<std::int64_t> llen(Word key) { return go<std::int64_t>({"LLEN", key}); }
R<std::optional<std::string>> lmove(Word from, Word to, Word side, Word to_side) {
  return go<std::optional<std::string>>({"LMOVE", from, to, side, to_side});
}
R<std::optional<std::string>> lpop(Word key) {
  return go<std::optional<std::string>>({"LPOP", key});
}
R<std::optional<std::int64_t>> lpos(Word key, Word value, const Words& more = {}) {
  return go<std::optional<std::int64_t>>({"LPOS", key, value}, more);
}
R<std::int64_t> lpush(Word key, const Words& values) {
  return go<std::int64_t>({"LPUSH", key}, values);
}
R<std::int64_t> lpushx(Word key, const Words& values) {
  return go<std::int64_t>({"LPUSHX", key}, values);
}
R<std::vector<std::string>> lrange(Word key, Word first, Word last) {
  return go<std::vector<std::string>>({"LRANGE", key, first, last});
}
R<std::int64_t> lrem(Word key, Word count, Word value) {
  return go<std::int64_t>({"LREM", key, count, value});
}
R<bool> lset(Word key, Word index, Word value) { return go<bool>({"LSET", key, index, value}); }
R<bool> ltrim(Word key, Word first, Word last) { return go<bool>({"LTRIM", key, first, last}); }
R<std::optional<std::string>> rpop(Word key) {
  return go<std::optional<std::string>>({"RPOP", key});
}
R<std::optional<std::string>> rpoplpush(Word from, Word to) {
  return go<std::optional<std::string>>({"RPOPLPUSH", from, to});
}
R<std::int64_t> rpush(Word key, const Words& values) {
  return go<std::int64_t>({"RPUSH", key}, values);
}
R<std::int64_t> rpushx(Word key, const Words& values) {
  return go<std::int64_t>({"RPUSHX", key}, values);
}

// ---- Sets.
R<std::int64_t> sadd(Word key, const Words& members) {
  return go<std::int64_t>({"SADD", key}, members);
}
R<std::int64_t> scard(Word key) { return go<std::int64_t>({"SCARD", key}); }
R<std::vector<std::string>> sdiff(const Words& keys) {
  return go<std::vector<std::string>>({"SDIFF"}, keys);
}
R<std::int64_t> sdiffstore(Word to, const Words& keys) {
  return go<std::int64_t>({"SDIFFSTORE", to}, keys);
}
R<std::vector<std::string>> sinter(const Words& keys) {
  return go<std::vector<std::string>>({"SINTER"}, keys);
}
R<std::int64_t> sintercard(const Words& keys) {
  return go<std::int64_t>({"SINTERCARD", keys.size()}, keys);
}
R<std::int64_t> sinterstore(Word to, const Words& keys) {
  return go<std::int64_t>({"SINTERSTORE", to}, keys);
}
R<bool> sismember(Word key, Word member) { return go<bool>({"SISMEMBER", key, member}); }
R<std::vector<std::string>> smembers(Word key) {
  return go<std::vector<std::string>>({"SMEMBERS", key});
}
R<std::vector<std::int64_t>> smismember(Word key, const Words& members) {
  return go<std::vector<std::int64_t>>({"SMISMEMBER", key}, members);
}
R<bool> smove(Word from, Word to, Word member) { return go<bool>({"SMOVE", from, to, member}); }
R<std::optional<std::string>> spop(Word key) {
  return go<std::optional<std::string>>({"SPOP", key});
}
R<std::optional<std::string>> srandmember(Word key) {
  return go<std::optional<std::string>>({"SRANDMEMBER", key});
}
R<std::int64_t> srem(Word key, const Words& members) {
  return go<std::int64_t>({"SREM", key}, members);
}
R<Page> sscan(Word key, Word cursor, const Words& more = {}) {
  return go<Page>({"SSCAN", key, cursor}, more);
}
R<std::vector<std::string>> sunion(const Words& keys) {
  return go<std::vector<std::string>>({"SUNION"}, keys);
}
R<std::int64_t> sunionstore(Word to, const Words& keys) {
  return go<std::int64_t>({"SUNIONSTORE", to}, keys);
}

// ---- Sorted sets.
R<std::int64_t> zadd(Word key, const Words& scores_and_members) {
  return go<std::int64_t>({"ZADD", key}, scores_and_members);
}
R<std::int64_t> zcard(Word key) { return go<std::int64_t>({"ZCARD", key}); }
R<std::int64_t> zcount(Word key, Word lowest, Word highest) {
  return go<std::int64_t>({"ZCOUNT", key, lowest, highest});
}
R<std::vector<std::string>> zdiff(const Words& keys) {
  return go<std::vector<std::string>>({"ZDIFF", keys.size()}, keys);
}
R<std::int64_t> zdiffstore(Word to, const Words& keys) {
  return go<std::int64_t>({"ZDIFFSTORE", to, keys.size()}, keys);
}
R<double> zincrby(Word key, Word by, Word member) {
  return go<double>({"ZINCRBY", key, by, member});
}
R<std::vector<std::string>> zinter(const Words& keys) {
  return go<std::vector<std::string>>({"ZINTER", keys.size()}, keys);
}
R<std::int64_t> zintercard(const Words& keys) {
  return go<std::int64_t>({"ZINTERCARD", keys.size()}, keys);
}
R<std::int64_t> zinterstore(Word to, const Words& keys) {
  return go<std::int64_t>({"ZINTERSTORE", to, keys.size()}, keys);
}
R<std::int64_t> zlexcount(Word key, Word first, Word last) {
  return go<std::int64_t>({"ZLEXCOUNT", key, first, last});
}
R<std::vector<std::optional<double>>> zmscore(Word key, const Words& members) {
  return go<std::vector<std::optional<double>>>({"ZMSCORE", key}, members);
}
R<std::vector<std::pair<std::string, double>>> zpopmax(Word key, const Words& more = {}) {
  return go<std::vector<std::pair<std::string, double>>>({"ZPOPMAX", key}, more);
}
R<std::vector<std::pair<std::string, double>>> zpopmin(Word key, const Words& more = {}) {
  return go<std::vector<std::pair<std::string, double>>>({"ZPOPMIN", key}, more);
}
R<std::vector<std::string>> zrange(Word key, Word first, Word last, const Words& more = {}) {
  return go<std::vector<std::string>>({"ZRANGE", key, first, last}, more);
}
R<std::vector<std::string>> zrangebylex(Word key, Word first, Word last, const Words& more = {}) {
  return go<std::vector<std::string>>({"ZRANGEBYLEX", key, first, last}, more);
}
R<std::vector<std::string>> zrangebyscore(Word key, Word lowest, Word highest,
                                          const Words& more = {}) {
  return go<std::vector<std::string>>({"ZRANGEBYSCORE", key, lowest, highest}, more);
}
R<std::int64_t> zrangestore(Word to, Word from, Word first, Word last, const Words& more = {}) {
  return go<std::int64_t>({"ZRANGESTORE", to, from, first, last}, more);
}
R<std::optional<std::int64_t>> zrank(Word key, Word member) {
  return go<std::optional<std::int64_t>>({"ZRANK", key, member});
}
R<std::int64_t> zrem(Word key, const Words& members) {
  return go<std::int64_t>({"ZREM", key}, members);
}
R<std::int64_t> zremrangebylex(Word key, Word first, Word last) {
  return go<std::int64_t>({"ZREMRANGEBYLEX", key, first, last});
}
R<std::int64_t> zremrangebyrank(Word key, Word first, Word last) {
  return go<std::int64_t>({"ZREMRANGEBYRANK", key, first, last});
}
R<std::int64_t> zremrangebyscore(Word key, Word lowest, Word highest) {
  return go<std::int64_t>({"ZREMRANGEBYSCORE", key, lowest, highest});
}
R<std::vector<std::string>> zrevrange(Word key, Word first, Word last) {
  return go<std::vector<std::string>>({"ZREVRANGE", key, first, last});
}
R<std::vector<std::string>> zrevrangebylex(Word key, Word last, Word first,
                                           const Words& more = {}) {
  return go<std::vector<std::string>>({"ZREVRANGEBYLEX", key, last, first}, more);
}
R<std::vector<std::string>> zrevrangebyscore(Word key, Word highest, Word lowest,
                                             const Words& more = {}) {
  return go<std::vector<std::string>>({"ZREVRANGEBYSCORE", key, highest, lowest}, more);
}
R<std::optional<std::int64_t>> zrevrank(Word key, Word member) {
  return go<std::optional<std::int64_t>>({"ZREVRANK", key, member});
}
R<Page> zscan(Word key, Word cursor, const Words& more = {}) {
  return go<Page>({"ZSCAN", key, cursor}, more);
}
R<std::optional<double>> zscore(Word key, Word member) {
  return go<std::optional<double>>({"ZSCORE", key, member});
}
R<std::vector<std::string>> zunion(const Words& keys) {
  return go<std::vector<std::string>>({"ZUNION", keys.size()}, keys);
}
R<std::int64_t> zunionstore(Word to, const Words& keys) {
  return go<std::int64_t>({"ZUNIONSTORE", to, keys.size()}, keys);
}

// ---- Geo and HyperLogLog.
R<std::int64_t> geoadd(Word key, const Words& places_and_members) {
  return go<std::int64_t>({"GEOADD", key}, places_and_members);
}
R<std::optional<double>> geodist(Word key, Word a, Word b, const Words& more = {}) {
  return go<std::optional<double>>({"GEODIST", key, a, b}, more);
}
R<std::vector<std::optional<std::string>>> geohash(Word key, const Words& members) {
  return go<std::vector<std::optional<std::string>>>({"GEOHASH", key}, members);
}
R<std::vector<std::optional<std::pair<double, double>>>> geopos(Word key, const Words& members) {
  return go<std::vector<std::optional<std::pair<double, double>>>>({"GEOPOS", key}, members);
}
R<std::vector<std::string>> geosearch(Word key, const Words& options) {
  return go<std::vector<std::string>>({"GEOSEARCH", key}, options);
}
R<std::int64_t> geosearchstore(Word to, Word from, const Words& options) {
  return go<std::int64_t>({"GEOSEARCHSTORE", to, from}, options);
}
R<bool> pfadd(Word key, const Words& elements) { return go<bool>({"PFADD", key}, elements); }
R<std::int64_t> pfcount(const Words& keys) { return go<std::int64_t>({"PFCOUNT"}, keys); }
R<bool> pfmerge(Word to, const Words& from) { return go<bool>({"PFMERGE", to}, from); }

// ---- Streams.
R<std::int64_t> xack(Word key, Word group, const Words& ids) {
  return go<std::int64_t>({"XACK", key, group}, ids);
}
R<std::optional<std::string>> xadd(Word key, Word id, const Words& fields_and_values) {
  return go<std::optional<std::string>>({"XADD", key, id}, fields_and_values);
}
R<Reply> xautoclaim(Word key, Word group, Word consumer, Word idle_ms, Word first,
                    const Words& more = {}) {
  return go<Reply>({"XAUTOCLAIM", key, group, consumer, idle_ms, first}, more);
}
R<Reply> xclaim(Word key, Word group, Word consumer, Word idle_ms, const Words& ids) {
  return go<Reply>({"XCLAIM", key, group, consumer, idle_ms}, ids);
}
R<std::int64_t> xdel(Word key, const Words& ids) { return go<std::int64_t>({"XDEL", key}, ids); }
R<Reply> xgroup(const Words& words) { return go<Reply>({"XGROUP"}, words); }
R<Reply> xinfo(const Words& words) { return go<Reply>({"XINFO"}, words); }
R<std::int64_t> xlen(Word key) { return go<std::int64_t>({"XLEN", key}); }
R<Reply> xpending(Word key, Word group, const Words& more = {}) {
  return go<Reply>({"XPENDING", key, group}, more);
}
R<std::vector<Entry>> xrange(Word key, Word first, Word last, const Words& more = {}) {
  return go<std::vector<Entry>>({"XRANGE", key, first, last}, more);
}
R<std::map<std::string, std::vector<Entry>>> xread(const Words& keys, const Words& ids) {
  return go<std::map<std::string, std::vector<Entry>>>({"XREAD", "STREAMS"}, keys, ids);
}
R<std::map<std::string, std::vector<Entry>>> xreadgroup(Word group, Word consumer,
                                                        const Words& keys, const Words& ids) {
  return go<std::map<std::string, std::vector<Entry>>>(
      {"XREADGROUP", "GROUP", group, consumer, "STREAMS"}, keys, ids);
}
R<std::vector<Entry>> xrevrange(Word key, Word last, Word first, const Words& more = {}) {
  return go<std::vector<Entry>>({"XREVRANGE", key, last, first}, more);
}
R<std::int64_t> xtrim(Word key, const Words& options) {
  return go<std::int64_t>({"XTRIM", key}, options);
}

// ---- Scripts.
R<Reply> eval(Word script, const Words& keys, const Words& arguments) {
  return go<Reply>({"EVAL", script, keys.size()}, keys, arguments);
}
R<Reply> eval_ro(Word script, const Words& keys, const Words& arguments) {
  return go<Reply>({"EVAL_RO", script, keys.size()}, keys, arguments);
}
R<Reply> evalsha(Word digest, const Words& keys, const Words& arguments) {
  return go<Reply>({"EVALSHA", digest, keys.size()}, keys, arguments);
}
R<Reply> evalsha_ro(Word digest, const Words& keys, const Words& arguments) {
  return go<Reply>({"EVALSHA_RO", digest, keys.size()}, keys, arguments);
}
R<Reply> fcall(Word function, const Words& keys, const Words& arguments) {
  return go<Reply>({"FCALL", function, keys.size()}, keys, arguments);
}
R<Reply> fcall_ro(Word function, const Words& keys, const Words& arguments) {
  return go<Reply>({"FCALL_RO", function, keys.size()}, keys, arguments);
}

// ---- Messages and the server.
R<std::int64_t> dbsize() { return go<std::int64_t>({"DBSIZE"}); }
R<std::string> echo(Word text) { return go<std::string>({"ECHO", text}); }
R<bool> flushall(const Words& more = {}) { return go<bool>({"FLUSHALL"}, more); }
R<bool> flushdb(const Words& more = {}) { return go<bool>({"FLUSHDB"}, more); }
R<std::string> info(const Words& more = {}) { return go<std::string>({"INFO"}, more); }
R<std::string> ping() { return go<std::string>({"PING"}); }
R<std::int64_t> publish(Word channel, Word text) {
  return go<std::int64_t>({"PUBLISH", channel, text});
}
R<std::int64_t> spublish(Word channel, Word text) {
  return go<std::int64_t>({"SPUBLISH", channel, text});
}
R<std::int64_t> wait(Word replicas, Word ms) { return go<std::int64_t>({"WAIT", replicas, ms}); }

// ---- Variants that return additional data, such as scores, with each member.
R<std::vector<std::string>> lpop(Word key, Word count) {
  return go<std::vector<std::string>>({"LPOP", key, count});
}
R<std::vector<std::string>> rpop(Word key, Word count) {
  return go<std::vector<std::string>>({"RPOP", key, count});
}
R<std::vector<std::string>> spop(Word key, Word count) {
  return go<std::vector<std::string>>({"SPOP", key, count});
}
R<std::vector<std::string>> srandmember(Word key, Word count) {
  return go<std::vector<std::string>>({"SRANDMEMBER", key, count});
}
R<std::vector<std::pair<std::string, double>>> zrange_with_scores(Word key, Word first, Word last,
                                                                  const Words& more = {}) {
  return go<std::vector<std::pair<std::string, double>>>({"ZRANGE", key, first, last}, more,
                                                         {"WITHSCORES"});
}
