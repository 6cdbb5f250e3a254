// Compiles Lua code, for the server and for scripts. It must be text: byte code could do anything.
//
// Threads   As the interpreter.
#pragma once

#include "base/bytes.h"
#include "scripts/libraries/lua.h"

namespace banyan::scripts {

// Pushes the function, which has the environment of the running script. False: it has pushed the
// text of an error instead.
bool push_compiled(lua_State* lua, Bytes text, const char* name);

// What scripts get as loadstring() and load().
int load_string(lua_State* lua);
int load_pieces(lua_State* lua);

}  // namespace banyan::scripts
