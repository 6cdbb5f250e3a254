// The replacements for Lua's functions that catch errors: pcall(), xpcall() and coroutines.
//
// Invariants   A script that is being killed cannot continue by catching the error. Running out of
//              interpreter memory is an error of the script, wherever it happens.
// Threads      The same as for Interpreter.
#pragma once

#include "scripts/libraries/lua.h"

namespace banyan::scripts {

int protected_call(lua_State* lua);
int call_with_handler(lua_State* lua);
// Replaces resume() and wrap() in Lua's `coroutine` table, which is on the top of the stack.
void guard_coroutines(lua_State* lua);
// Lua creates a few error messages at points where a lack of memory would terminate the process.
// This function creates those strings in advance.
void keep_error_texts(lua_State* lua);

}  // namespace banyan::scripts
