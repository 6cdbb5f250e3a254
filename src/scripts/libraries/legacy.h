// The results that Lua's library functions had while scripts ran in LuaJIT. The setting
// lua-legacy-results restores them for scripts whose stored data depend on them.
//
// Threads   The same as for Interpreter.
// Failure   Lua errors, as in the original functions.
#pragma once

#include "scripts/libraries/lua.h"

namespace banyan::scripts {

// Only the first call for a lua_State allocates memory.
void set_legacy_results(lua_State* lua, bool on);
bool has_legacy_results(lua_State* lua);

// These have the original function as their second upvalue.
int format_string(lua_State* lua);   // string.format()
int take_logarithm(lua_State* lua);  // math.log()

// Pushes a list of the keys of the table on the top of the stack, and returns their number. The
// numbers come first and then the strings, both ascending.
int push_sorted_keys(lua_State* lua);

// Calls visit() for each pair of the table on the top of the stack, after pushing the key and the
// value. The order is that of pairs(), or with legacy results that of push_sorted_keys().
template <class Visit>
void visit_for_encoding(lua_State* lua, const Visit& visit) {
  if (!has_legacy_results(lua)) {
    for (lua_pushnil(lua); lua_next(lua, -2) != 0; lua_pop(lua, 1)) visit();
    return;
  }
  const int count = push_sorted_keys(lua);
  for (int i = 1; i <= count; ++i) {
    lua_rawgeti(lua, -1, i);
    lua_pushvalue(lua, -1);
    lua_rawget(lua, -4);
    visit();
    lua_pop(lua, 2);
  }
  lua_pop(lua, 1);
}

}  // namespace banyan::scripts
