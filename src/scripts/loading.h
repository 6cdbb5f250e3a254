// What scripts get in the place of Lua's loadstring() and load(): they take text, and no byte code.
//
// Threads   As the interpreter.
#pragma once

#include "scripts/libraries/lua.h"

namespace banyan::scripts {

int load_string(lua_State* lua);
int load_pieces(lua_State* lua);

}  // namespace banyan::scripts
