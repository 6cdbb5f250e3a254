#include "programs/dashboard/core/element.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/evp.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>

#include "base/check.h"
#include "programs/dashboard/core/opaque_value.h"

namespace banyan::dashboard {
namespace {

constexpr Bytes kSettle = R"(
local key, group, id, owner, heir = KEYS[1], ARGV[1], ARGV[2], ARGV[3], ARGV[4]
local pending = redis.call('XPENDING', key, group, id, id, 1)[1]
if not pending or pending[1] ~= id or pending[2] ~= owner then return 0 end
if heir == '' then return redis.call('XACK', key, group, id) end
return #redis.call('XCLAIM', key, group, heir, 0, id, 'JUSTID')
)";

// An entry of a stream never changes, so it is not read. LREM examines each element between the end
// of the list and the one to be removed.
constexpr Bytes kCompare = R"(
local key, wanted, name, version, value = KEYS[1], ARGV[1], ARGV[2], ARGV[3], ARGV[5]
local removes, compared_max, average_max = ARGV[4] ~= '0', tonumber(ARGV[6]), tonumber(ARGV[7])
local kind = redis.call('TYPE', key).ok
if kind ~= wanted and kind ~= 'none' then return kind end
local now, length, index, size = false, 0, tonumber(name) or 0, 0
if kind == 'string' then length = redis.call('STRLEN', key)
elseif kind == 'hash' then length = redis.call('HSTRLEN', key, name) end
if length > compared_max then return {'', length, ''} end
if kind == 'string' then now = redis.call('GET', key)
elseif kind == 'hash' then now = redis.call('HGET', key, name)
elseif kind == 'set' then now = redis.call('SISMEMBER', key, name) == 1 and ''
elseif kind == 'zset' then now = redis.call('ZSCORE', key, name)
elseif kind == 'stream' then now = removes and ''
elseif kind == 'ReJSON-RL' then
  local memory = redis.call('JSON.DEBUG', 'MEMORY', key, name)[1]
  if memory and memory > tonumber(ARGV[8]) then return {'', memory, ''} end
  if memory then now = string.sub(redis.call('JSON.GET', key, name), 2, -2) end
elseif kind == 'list' and name ~= '' then
  size = redis.call('LLEN', key)
  if index < 0 then index = index + size end
  if ARGV[4] == 'near an end' and math.min(index, size - index) > 10000 then
    return {ok = 'Only the first and the last 10,000 elements of a list can be removed here.'}
  end
  local memory = average_max > 0 and redis.pcall('MEMORY', 'USAGE', key)
  if type(memory) == 'number' and memory / size > average_max then
    return {ok = 'The elements of this list are so large that comparing one needs a confirmation.'}
  end
  now = redis.call('LINDEX', key, name)
end
if now and #now > compared_max then return {'', #now, ''} end
local found = now and redis.sha1hex(now) or ''
if found ~= version then return {now, now and #now or 0, found} end
if removes and not now then return 1 end
)";

// valkey-json removes the expiry of a document whose root is set.
constexpr Bytes kChange = R"(
if wanted == 'string' then
  if removes then redis.call('UNLINK', key)
  elseif now then redis.call('SET', key, value, 'KEEPTTL')
  else redis.call('SET', key, value) end
elseif wanted == 'hash' then
  if removes then redis.call('HDEL', key, name) return 1 end
  local expiry = now and redis.pcall('HPEXPIRETIME', key, 'FIELDS', 1, name)
  redis.call('HSET', key, name, value)
  if expiry and not expiry.err and expiry[1] > 0 then
    redis.call('HPEXPIREAT', key, expiry[1], 'FIELDS', 1, name)
  end
elseif wanted == 'stream' then
  if not removes then
    redis.call('XADD', key, name == '' and '*' or name, unpack(ARGV, 10, 9 + ARGV[9]))
  elseif redis.call('XDEL', key, name) == 0 then return {false, 0, ''} end
elseif wanted == 'set' then redis.call(removes and 'SREM' or 'SADD', key, name)
elseif wanted == 'zset' then
  if removes then redis.call('ZREM', key, name) else redis.call('ZADD', key, value, name) end
elseif wanted == 'ReJSON-RL' then
  if removes then redis.call('JSON.DEL', key, name) return 1 end
  local ttl = redis.call('PTTL', key)
  local stored = redis.pcall('JSON.SET', key, name, value)
  if not stored then
    return {ok = 'The path does not lead into an object, or the value is nested too deeply.'}
  end
  if stored.err then return stored end
  if ttl >= 0 and redis.call('PTTL', key) < 0 then redis.call('PEXPIRE', key, ttl) end
elseif removes then
  local mark = redis.sha1hex(found .. size) .. ' removed'
  redis.call('LSET', key, name, mark)
  redis.call('LREM', key, index * 2 > size and -1 or 1, mark)
elseif now then redis.call('LSET', key, name, value)
else redis.call('RPUSH', key, value) end
return 1
)";

client::Words change_if_as_seen(const Home& home, const SeenKey& seen, Bytes change,
                                const std::string& argument) {
  constexpr Bytes kCheck = R"(
if redis.call('TYPE', KEYS[1]).ok ~= ARGV[1] then return 0 end
if ARGV[2] ~= '' and redis.call(ARGV[2], KEYS[1]) ~= tonumber(ARGV[3]) then return 0 end
)";
  constexpr Bytes kCheckDocument = R"(
local size = redis.call('JSON.ARRLEN', KEYS[1], '$')[1] or
  redis.call('JSON.OBJLEN', KEYS[1], '$')[1]
if (size or 1) ~= tonumber(ARGV[3]) then return 0 end
)";
  constexpr Bytes kCheckOpaque = R"(
local summary, size = ARGV[6] ~= '' and redis.call(ARGV[5], KEYS[1]) or {}
for i = 1, #summary, 2 do
  if (summary[i].ok or summary[i]) == ARGV[6] then size = summary[i + 1] end
end
if size ~= tonumber(ARGV[3]) then return 0 end
)";
  const Bytes size_command = seen.size ? size_command_of(seen.type) : "";
  Bytes more_checks;
  if (seen.size && size_command.empty() && seen.type != "none")
    more_checks = seen.type == kDocumentType ? kCheckDocument : kCheckOpaque;
  const OpaqueType opaque = opaque_type(seen.type);
  return guarded_script(
      home, fmt::format("{}{}{} return 1", kCheck, more_checks, change), {seen.key},
      {seen.type, std::string(size_command), std::to_string(seen.size.value_or(0)), argument,
       std::string(opaque.summary_command), std::string(opaque.size_field)});
}

}  // namespace

Element make_element(std::string name, std::string value) {
  const std::int64_t length = std::ssize(value);
  const bool is_compared = std::max(length, std::ssize(name)) <= kComparedBytesMax;
  std::string version = is_compared ? version_of(value) : "";
  return {.name = std::move(name),
          .value = std::move(value),
          .length = length,
          .version = std::move(version)};
}

std::string version_of(Bytes value) {
  std::array<unsigned char, SHA_DIGEST_LENGTH> digest{};
  CHECK(EVP_Digest(value.data(), value.size(), digest.data(), nullptr, EVP_sha1(), nullptr) == 1);
  return fmt::format("{:02x}", fmt::join(digest, ""));
}

std::string version_of_all(const std::vector<Element>& elements) {
  std::vector<std::string> prints;
  prints.reserve(elements.size());
  for (const Element& each : elements)
    prints.push_back(
        fmt::format("{}{}{}", version_of(each.name), each.length, version_of(each.value)));
  std::ranges::sort(prints);
  return version_of(fmt::format("{}", fmt::join(prints, " ")));
}

Bytes size_command_of(Bytes type) {
  constexpr std::pair<Bytes, Bytes> kCommands[] = {{"string", "STRLEN"}, {"hash", "HLEN"},
                                                   {"set", "SCARD"},     {"zset", "ZCARD"},
                                                   {"list", "LLEN"},     {"stream", "XLEN"}};
  for (const auto& [of_type, command] : kCommands)
    if (of_type == type) return command;
  return "";
}

client::Words change_element(const Home& home, const Edit& edit) {
  client::Words arguments = {
      edit.type,
      edit.name,
      edit.version,
      !edit.removes     ? "0"
      : edit.is_careful ? "near an end"
                        : "anywhere",
      edit.value,
      std::to_string(kComparedBytesMax),
      std::to_string(edit.is_careful && !edit.is_confirmed ? 2 * kComparedBytesMax : 0),
      std::to_string(kComparedMemoryMax),
      std::to_string(edit.fields.size())};
  arguments.insert(arguments.end(), edit.fields.begin(), edit.fields.end());
  return guarded_script(home, fmt::format("{}{}", kCompare, kChange), {edit.key}, arguments);
}

client::Words delete_key(const Home& home, const SeenKey& seen) {
  return change_if_as_seen(home, seen, "redis.call('UNLINK', KEYS[1])", "");
}

client::Words expire_key(const Home& home, const SeenKey& seen, std::int64_t ttl_ms) {
  const Bytes change =
      ttl_ms == -1 ? "redis.call('PERSIST', KEYS[1])" : "redis.call('PEXPIRE', KEYS[1], ARGV[4])";
  return change_if_as_seen(home, seen, change, std::to_string(ttl_ms));
}

client::Words settle_pending(const Home& home, const std::string& key, const Pending& entry,
                             const std::string& new_consumer) {
  return guarded_script(home, kSettle, {key},
                        {entry.group, entry.id, entry.consumer, new_consumer});
}

}  // namespace banyan::dashboard
