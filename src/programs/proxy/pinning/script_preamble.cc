#include "programs/proxy/pinning/script_preamble.h"

#include <fmt/core.h>

#include <algorithm>

#include "programs/proxy/pinning/pinned_commands.h"

namespace banyan::proxy {
namespace {

// `rules` has " NAME:RULE" for each command other than those whose only key is their first
// argument. A rule is "!" for a refused command, or else consists of these parts:
//
//   kFIRST,LAST,STEP,COUNT   a run of keys, as in CommandFacts
//   oFROM                    options such as STORE may begin at this word
//   f, a, p, s               the reply names keys: KeyNames::first, all, page or streams
//
// Words count from 0 in a rule, and from 1 in Lua.
constexpr Bytes kRenaming = R"lua(
local KEYS, redis, server = (function(declared, real, prefix, rules)
  local function bare(name) return string.sub(name, #prefix + 1) end
  local function bare_all(names) for i = 1, #names do names[i] = bare(names[i]) end end
  local function numeral(number)
    for digits = number % 1 == 0 and 17 or 15, 17 do
      local text = string.format('%.' .. digits .. 'g', number)
      if digits == 17 or tonumber(text) == number then return text end
    end
  end
  local function rename(words, i)
    local kind = type(words[i])
    if kind == 'string' then words[i] = prefix .. words[i] end
    if kind == 'number' then words[i] = prefix .. numeral(words[i]) end
  end
  local function lower(word) return string.lower(tostring(word)) end
  local function rename_all(words, count, rule, names)
    for first, last, step, at in string.gmatch(rule, 'k(%d+),(%-?%d+),(%d+),(%d+)') do
      first, last = first + 1, last + 0
      local final = last < 0 and count + 1 + last or first + last
      if at ~= '0' then final = first + (tonumber(words[at + 1] or 0) or 0) * step - 1 end
      for i = first, math.min(final, count), step + 0 do rename(words, i) end
    end
    local i = (string.match(rule, 'o(%d+)') or count) + 1
    while i < count do
      local option = lower(words[i])
      local is_pattern = option == 'by' or option == 'get' or option == 'match'
      if option == 'streams' then
        for key = i + 1, i + (count - i) / 2 do rename(words, key) end
        return
      elseif is_pattern or option == 'store' or option == 'storedist' then
        i = i + 1
        if not is_pattern or names == 'p' or string.find(lower(words[i]), '*', 1, true) then
          rename(words, i)
        end
      end
      i = i + 1
    end
  end
  local function renaming(call) return function(...)
    local words, count = {...}, select('#', ...)
    local _, at = string.find(rules, ' ' .. lower(words[1]) .. ':', 1, true)
    if not at then
      rename(words, 2)
      return call(unpack(words, 1, count))
    end
    local rule = string.match(rules, '%S*', at + 1)
    if rule == '!' then
      local text = words[1] .. ' is not available to a client that the proxy pins to a slot'
      if call == real.pcall then return {err = 'ERR ' .. text} end
      error(text, 2)
    end
    local names = string.match(rule, '[faps]')
    if names == 'p' and count > 1 then
      table.insert(words, 3, '*')
      table.insert(words, 3, 'MATCH')
      count = count + 2
    end
    rename_all(words, count, rule, names)
    local reply = call(unpack(words, 1, count))
    if not names or type(reply) ~= 'table' or reply.err then return reply end
    if names == 'f' then reply[1] = bare(reply[1])
    elseif names == 'a' then bare_all(reply)
    elseif names == 'p' then bare_all(reply[2])
    elseif reply.map then
      local streams = {}
      for name, entries in pairs(reply.map) do streams[bare(name)] = entries end
      reply.map = streams
    else for _, stream in ipairs(reply) do stream[1] = bare(stream[1]) end end
    return reply
  end end
  local keys = {}
  for i = 1, #declared - 2 do keys[i] = bare(declared[i]) end
  local renamed = {call = renaming(real.call), pcall = renaming(real.pcall)}
  return keys, setmetatable(renamed, {__index = real}), renamed
end))lua";

constexpr Bytes kUsualRule = "k1,0,1,0";

std::string run_of_keys(int first, int last, int step, int count_at) {
  return first == 0 ? "" : fmt::format("k{},{},{},{}", first, last, step, count_at);
}

// All subcommands of one command have their key in the same place, if they have any.
int key_of_subcommands(Bytes container) {
  const std::string beginning = std::string(container) + '|';
  for (const client::CommandFacts& each : client::all_commands())
    if (each.first_key != 0 && each.name.starts_with(beginning)) return each.first_key;
  return 0;
}

std::string rule_of(const client::CommandFacts& facts) {
  if (ignores_prefixes(facts)) return "!";
  if (names_channels(facts)) return "";
  if (facts.first_key == client::CommandFacts::kContainer)
    return run_of_keys(key_of_subcommands(facts.name), 0, 1, 0);
  if (facts.name == "json.debug") return run_of_keys(2, 0, 1, 0);  // the key follows MEMORY
  const KeyNames names = find_key_names(&facts);
  if (names == KeyNames::all) return std::string(kUsualRule) + 'a';
  if (names == KeyNames::page) return "o2p";
  if (names == KeyNames::streams) return fmt::format("o{}s", facts.keyword_from);
  return run_of_keys(facts.first_key, facts.last_key, facts.step, facts.count_at) +
         run_of_keys(facts.more.first, facts.more.last, 1, facts.more.count_at) +
         (facts.options_from != 0 ? fmt::format("o{}", facts.options_from) : "") +
         (names == KeyNames::first ? "f" : "");
}

}  // namespace

std::string make_script_preamble(const std::string& prefix) {
  std::string rules;
  for (const client::CommandFacts& facts : client::all_commands())
    if (const std::string rule = rule_of(facts); rule != kUsualRule && !facts.name.contains('|'))
      rules += fmt::format(" {}:{}", facts.name, rule);
  std::string code(kRenaming);
  std::ranges::replace(code, '\n', ' ');
  const auto repeated =
      std::ranges::unique(code, [](char a, char b) { return a == ' ' && b == ' '; });
  code.erase(repeated.begin(), repeated.end());
  return fmt::format("{}(KEYS, redis, '{}', '{}'); ", code, prefix, rules);
}

}  // namespace banyan::proxy
