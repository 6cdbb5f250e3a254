#include "scripts/loading.h"

#include <string>

#include "scripts/escapes.h"
#include "scripts/nested.h"

namespace banyan::scripts {
namespace {

// Text only: byte code could do anything. The function gets the environment of the running script.
int load_text(lua_State* lua, Bytes text, const char* name) {
  const std::string code = with_plain_escapes(text);
  if (luaL_loadbufferx(lua, code.data(), code.size(), name, "t") == 0) return 1;
  lua_pushnil(lua);
  lua_insert(lua, -2);
  return 2;
}

}  // namespace

int load_string(lua_State* lua) {
  std::size_t size = 0;
  const char* const text = luaL_checklstring(lua, 1, &size);
  return load_text(lua, {text, size}, luaL_optstring(lua, 2, text));
}

// The text comes in pieces, from a function. Lua's buffer counts for the limit of memory.
int load_pieces(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TFUNCTION);
  const char* const name = luaL_optstring(lua, 2, "=(load)");
  luaL_Buffer pieces;
  luaL_buffinit(lua, &pieces);
  while (true) {
    const Nested nested(lua);
    lua_pushvalue(lua, 1);
    lua_call(lua, 0, 1);
    if (lua_isnil(lua, -1)) break;
    if (lua_isstring(lua, -1) == 0) return luaL_error(lua, "reader function must return a string");
    if (lua_objlen(lua, -1) == 0) break;
    luaL_addvalue(&pieces);
    call_hook(lua);
  }
  lua_pop(lua, 1);
  luaL_pushresult(&pieces);
  std::size_t size = 0;
  const char* const text = lua_tolstring(lua, -1, &size);
  return load_text(lua, {text, size}, name);
}

}  // namespace banyan::scripts
