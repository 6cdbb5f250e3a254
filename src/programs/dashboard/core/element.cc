#include "programs/dashboard/core/element.h"

#include <fmt/format.h>

#include <algorithm>

#include "operations/slot_ranges.h"

namespace banyan::dashboard {
namespace {

// Values beyond `whole` bytes are not even read as a whole.
constexpr Bytes kCommon = R"(
local key, whole = KEYS[1], 1048576
local sizes = {string='STRLEN', hash='HLEN', set='SCARD', zset='ZCARD', list='LLEN', stream='XLEN'}
local kind = redis.call('TYPE', key).ok
local size = sizes[kind] and redis.call(sizes[kind], key) or 0
local function show(value, most)
  if #value > whole then return string.sub(value, 1, most), #value, '' end
  return string.sub(value, 1, most), #value, redis.sha1hex(value)
end
)";

// The version of a key stands for all its elements, if they are on one page.
constexpr Bytes kPage = R"(
local function read_page(from)
  local count, most, rows, next = 100, 32768, {}, ''
  local function add(name, value) rows[#rows + 1] = {name, show(value, most)} end
  local function scan(command, width)
    local page = redis.call(command, key, from == '' and '0' or from, 'COUNT', count)
    if page[1] ~= '0' then next = page[1] end
    for i = 1, #page[2], width do add(page[2][i], width == 2 and page[2][i + 1] or '') end
  end
  local first = tonumber(from) or 0
  local last = first + count - 1
  if kind == 'string' then
    if size > whole then rows[1] = {'', redis.call('GETRANGE', key, 0, most - 1), size, ''}
    else most = whole; add('', redis.call('GET', key)) end
  elseif kind == 'hash' then scan('HSCAN', 2)
  elseif kind == 'set' then scan('SSCAN', 1)
  elseif kind == 'zset' then
    local page = redis.call('ZRANGE', key, first, last, 'WITHSCORES')
    for i = 1, #page, 2 do add(page[i], page[i + 1]) end
  elseif kind == 'list' then
    for i, value in ipairs(redis.call('LRANGE', key, first, last)) do
      add(tostring(first + i - 1), value)
    end
  elseif kind == 'stream' then
    local page = redis.call('XREVRANGE', key, from == '' and '+' or from, '-', 'COUNT', count)
    for i, entry in ipairs(page) do rows[i] = {entry[1], entry[2], 0, redis.sha1hex('')} end
    if #page == count then next = '(' .. page[count][1] end
  end
  if (kind == 'zset' or kind == 'list') and last + 1 < size then next = tostring(last + 1) end
  if from ~= '' or next ~= '' then return next, rows, '' end
  local prints = {}
  for i, row in ipairs(rows) do prints[i] = redis.sha1hex(row[1]) .. row[3] .. row[4] end
  table.sort(prints)
  return next, rows, redis.sha1hex(table.concat(prints, ' '))
end
)";

constexpr Bytes kRead = R"(
local next, rows, version = read_page(ARGV[1])
return {kind, redis.call('PTTL', key), size, next, rows, version}
)";

constexpr Bytes kReadGroups = R"(
local groups = {}
if kind ~= 'stream' then return groups end
for i, flat in ipairs(redis.call('XINFO', 'GROUPS', key)) do
  if i > 50 then break end
  local group = {}
  for j = 1, #flat, 2 do group[flat[j]] = flat[j + 1] end
  groups[i] = {group.name, group.consumers, group.pending, group.lag or false,
               redis.call('XPENDING', key, group.name, '-', '+', 50)}
end
return groups
)";

constexpr Bytes kSettle = R"(
local group, id, owner, heir = ARGV[1], ARGV[2], ARGV[3], ARGV[4]
local pending = redis.call('XPENDING', key, group, id, id, 1)[1]
if not pending or pending[1] ~= id or pending[2] ~= owner then return 0 end
if heir == '' then return redis.call('XACK', key, group, id) end
return #redis.call('XCLAIM', key, group, heir, 0, id, 'JUSTID')
)";

constexpr Bytes kChange = R"(
local wanted, name, version, removes, value = ARGV[1], ARGV[2], ARGV[3], ARGV[4] == '1', ARGV[5]
if kind ~= wanted and kind ~= 'none' then return kind end
local now = false
if kind == 'none' then now = false
elseif kind == 'string' then now = redis.call('GET', key)
elseif kind == 'hash' then now = redis.call('HGET', key, name)
elseif kind == 'set' then now = redis.call('SISMEMBER', key, name) == 1 and ''
elseif kind == 'zset' then now = redis.call('ZSCORE', key, name)
elseif kind == 'stream' then
  local entry = name ~= '' and redis.call('XRANGE', key, name, name, 'COUNT', 1)[1]
  now = entry and entry[1] == name and ''
elseif kind == 'list' then now = name ~= '' and redis.call('LINDEX', key, name) end
if (now and redis.sha1hex(now) or '') ~= version then
  if now then return {show(now, whole)} end
  return {false, 0, ''}
end
if removes and not now then return 1 end
if wanted == 'string' then
  if removes then redis.call('DEL', key)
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
  if removes then redis.call('XDEL', key, name)
  else redis.call('XADD', key, name == '' and '*' or name, unpack(ARGV, 7, 6 + ARGV[6])) end
elseif wanted == 'set' then redis.call(removes and 'SREM' or 'SADD', key, name)
elseif wanted == 'zset' then
  if removes then redis.call('ZREM', key, name) else redis.call('ZADD', key, value, name) end
elseif removes then
  local mark = redis.sha1hex(now .. redis.call('LLEN', key)) .. ' removed'
  redis.call('LSET', key, name, mark)
  redis.call('LREM', key, tonumber(name) * 2 > size and -1 or 1, mark)
elseif now then redis.call('LSET', key, name, value)
else redis.call('RPUSH', key, value) end
return 1
)";

constexpr Bytes kChangeKey = R"(
if kind ~= ARGV[1] or size ~= tonumber(ARGV[2]) then return 0 end
if ARGV[5] ~= '' and select(3, read_page('')) ~= ARGV[5] then return 0 end
if ARGV[3] == 'delete' then redis.call('DEL', key)
elseif ARGV[4] == '-1' then redis.call('PERSIST', key)
else redis.call('PEXPIRE', key, ARGV[4]) end
return 1
)";

client::Words script(Bytes text, const std::string& key, const client::Words& arguments) {
  client::Words words = {"EVAL", fmt::format("{}{}{}", kCommon, kPage, text), "1", key};
  words.insert(words.end(), arguments.begin(), arguments.end());
  return words;
}

}  // namespace

Result<std::string> find_home(const Survey& survey, Bytes key, Bytes group) {
  const auto& groups = survey.groups();
  auto home = groups.end();
  if (survey.slots() != 0) {
    const auto slot = static_cast<int>(topology::slot_of(key, survey.slots()));
    home = std::ranges::find_if(
        groups, [&](const auto& entry) { return has_slot(entry.second.slots, slot); });
    if (home == groups.end()) return fail(fmt::format("slot {} has no owner", slot));
  } else if (groups.size() == 1) {
    home = groups.begin();
  } else {
    home =
        std::ranges::find_if(groups, [&](const auto& entry) { return entry.second.name == group; });
    if (home == groups.end()) return fail("'group' must name one of the groups");
  }
  if (home->second.primary.empty()) return fail(home->second.name + " has no primary");
  return home->second.primary;
}

client::Words guard_by_map(client::Words script, std::uint64_t version) {
  script[1].insert(0, R"(if redis.call('HGET', KEYS[2], 'version') ~= ARGV[#ARGV] then
  return redis.error_reply('MOVED by another map')
end)");
  script[2] = "2";
  script.insert(script.begin() + 4, std::string(topology::SlotMap::kKey));
  script.push_back(std::to_string(version));
  return script;
}

client::Words read_elements(const std::string& key, const std::string& from) {
  return script(kRead, key, {from});
}

client::Words change_element(const Edit& edit) {
  client::Words words = script(kChange, edit.key,
                               {edit.type, edit.name, edit.version, edit.removes ? "1" : "0",
                                edit.value, std::to_string(edit.fields.size())});
  words.insert(words.end(), edit.fields.begin(), edit.fields.end());
  return words;
}

client::Words read_consumer_groups(const std::string& key) { return script(kReadGroups, key, {}); }

client::Words settle_pending(const std::string& key, const Pending& entry,
                             const std::string& heir) {
  return script(kSettle, key, {entry.group, entry.id, entry.consumer, heir});
}

client::Words change_key(const SeenKey& seen, const std::string& order, std::int64_t ttl_ms) {
  return script(
      kChangeKey, seen.key,
      {seen.type, std::to_string(seen.size), order, std::to_string(ttl_ms), seen.version});
}

}  // namespace banyan::dashboard
