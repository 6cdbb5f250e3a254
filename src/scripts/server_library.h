// The `redis` table that scripts use, which newer clients call `server`. It provides the server's
// commands, helpers for replies, and logging.
//
// Threads   The same as for Interpreter.
#pragma once

#include "scripts/libraries/lua.h"

namespace banyan::scripts {

// Each pushes a new table: for running scripts, and for libraries that register functions.
void push_server(lua_State* lua);
void push_server_for_registration(lua_State* lua);

// redis.register_function() (function_registration.cc).
int register_function(lua_State* lua);

}  // namespace banyan::scripts
