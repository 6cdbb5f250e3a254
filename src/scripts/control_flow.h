// What scripts get in the place of Lua's functions that catch errors: pcall(), xpcall() and
// coroutines.
//
// Invariants   A script that is being ended cannot go on by catching the error. The end of the
//              interpreter's memory is an error of the script wherever it comes.
// Threads      As the interpreter.
#pragma once

#include "scripts/libraries/lua.h"

namespace banyan::scripts {

int protected_call(lua_State* lua);
int call_with_handler(lua_State* lua);
// Replaces resume() and wrap() of the table on the top of the stack, Lua's `coroutine`.
void guard_coroutines(lua_State* lua);
// Lua makes the texts of a few errors in places where a lack of memory would end the process.
// After this call they exist already.
void keep_error_texts(lua_State* lua);

}  // namespace banyan::scripts
