// Compiles Lua code, for the server and for scripts. Only source text is accepted, because byte
// code could escape the sandbox.
//
// Threads   The same as for Interpreter.
#pragma once

#include "base/bytes.h"
#include "scripts/libraries/lua.h"

namespace banyan::scripts {

// Pushes the compiled function, which has the environment of the running script. On failure, pushes
// an error message instead and returns false.
bool push_compiled(lua_State* lua, Bytes text, const char* name);

// The versions of loadstring() and load() that scripts get.
int load_string(lua_State* lua);
int load_pieces(lua_State* lua);

}  // namespace banyan::scripts
