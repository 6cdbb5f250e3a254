#include "scripts/libraries/bounded.h"

#include <algorithm>
#include <cstdint>

#include "scripts/libraries/text.h"

namespace banyan::scripts {
namespace {

// Returns the length of the first argument. With holes, a table of 31 elements can have a length of
// 2^30.
std::int64_t list_length(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  return static_cast<int>(lua_objlen(lua, 1));
}

// Lua's own functions truncate such arguments to 32 bits.
std::int64_t int_argument(lua_State* lua, int index) {
  return static_cast<int>(luaL_checkinteger(lua, index));
}

std::int64_t int_argument_or(lua_State* lua, int index, std::int64_t otherwise) {
  return lua_isnoneornil(lua, index) ? otherwise : int_argument(lua, index);
}

void push_element(lua_State* lua, std::int64_t at) { lua_rawgeti(lua, 1, static_cast<int>(at)); }
void set_element(lua_State* lua, std::int64_t at) { lua_rawseti(lua, 1, static_cast<int>(at)); }

void move_element(lua_State* lua, std::int64_t from, std::int64_t to) {
  push_element(lua, from);
  set_element(lua, to);
  if (to % 4096 == 0) call_hook(lua);
}

// Calls the second argument with the key and value on the top of the stack. Returns true if that
// call has a non-nil result, which is then on the stack above the two.
bool visit_has_result(lua_State* lua) {
  call_hook(lua);
  lua_pushvalue(lua, 2);
  lua_pushvalue(lua, -3);
  lua_pushvalue(lua, -3);
  lua_call(lua, 2, 1);
  if (!lua_isnil(lua, -1)) return true;
  lua_pop(lua, 1);
  return false;
}

int is_less(lua_State* lua) {
  call_hook(lua);
  lua_pushboolean(lua, lua_lessthan(lua, 1, 2));
  return 1;
}

}  // namespace

// In Lua's own unpack(), the count overflows (CVE-2025-46817).
int unpack_list(lua_State* lua) {
  const std::int64_t length = list_length(lua);
  const std::int64_t first = int_argument_or(lua, 2, 1), last = int_argument_or(lua, 3, length);
  const std::int64_t count = std::max<std::int64_t>(last - first + 1, 0);
  if (count > LUAI_MAXCSTACK || lua_checkstack(lua, static_cast<int>(count)) == 0)
    return luaL_error(lua, "too many results to unpack");
  for (std::int64_t at = first; at <= last; ++at) push_element(lua, at);
  return static_cast<int>(count);
}

int repeat_string(lua_State* lua) {
  std::size_t size = 0;
  const char* const piece = luaL_checklstring(lua, 1, &size);
  const auto count = static_cast<std::size_t>(std::max<std::int64_t>(int_argument(lua, 2), 0));
  Text text(lua);
  if (count == 0) return text.result();
  text.check_fits(size);  // so that the product cannot overflow
  const std::size_t total = size * count;
  char* const to = text.space(total);
  std::copy_n(piece, size, to);
  for (std::size_t done = size; done < total; done *= 2)
    std::copy_n(to, std::min(done, total - done), to + done);
  text.added(total);
  return text.result();
}

int insert_element(lua_State* lua) {
  const std::int64_t end = list_length(lua) + 1;
  const int count = lua_gettop(lua);
  if (count != 2 && count != 3) return luaL_error(lua, "wrong number of arguments to 'insert'");
  const std::int64_t at = count == 3 ? int_argument(lua, 2) : end;
  for (std::int64_t to = end; to > at; --to) move_element(lua, to - 1, to);
  set_element(lua, at);
  return 0;
}

int remove_element(lua_State* lua) {
  const std::int64_t last = list_length(lua), at = int_argument_or(lua, 2, last);
  if (at < 1 || at > last) return 0;
  push_element(lua, at);
  for (std::int64_t to = at; to < last; ++to) move_element(lua, to + 1, to);
  lua_pushnil(lua);
  set_element(lua, last);
  return 1;
}

int visit_elements(lua_State* lua) {
  const std::int64_t last = list_length(lua);
  luaL_checktype(lua, 2, LUA_TFUNCTION);
  for (std::int64_t at = 1; at <= last; ++at) {
    lua_pushinteger(lua, at);
    push_element(lua, at);
    if (visit_has_result(lua)) return 1;
    lua_pop(lua, 2);
  }
  return 0;
}

int visit_pairs(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  luaL_checktype(lua, 2, LUA_TFUNCTION);
  for (lua_pushnil(lua); lua_next(lua, 1) != 0; lua_pop(lua, 1))
    if (visit_has_result(lua)) return 1;
  return 0;
}

// Lua's sort reaches the hook only if a function compares the elements, so large sorts get one.
void prepare_sort(lua_State* lua) {
  constexpr std::int64_t kMany = 1'000'000;  // smaller lists take at most about a second
  if (list_length(lua) <= kMany || !lua_isnoneornil(lua, 2)) return;
  lua_settop(lua, 1);
  lua_pushcfunction(lua, is_less);
}

}  // namespace banyan::scripts
