// Replacements for those functions of Lua's own libraries that cannot be interrupted or that can
// overflow. They have the same results and errors as the originals.
//
// Threads   The same as for Interpreter.
#pragma once

#include "scripts/libraries/lua.h"

namespace banyan::scripts {

int unpack_list(lua_State* lua);     // unpack()
int repeat_string(lua_State* lua);   // string.rep()
int insert_element(lua_State* lua);  // table.insert()
int remove_element(lua_State* lua);  // table.remove()
int visit_elements(lua_State* lua);  // table.foreachi()
int visit_pairs(lua_State* lua);     // table.foreach()
// Prepares the arguments of table.sort(), so that Lua's function can be interrupted.
void prepare_sort(lua_State* lua);

}  // namespace banyan::scripts
