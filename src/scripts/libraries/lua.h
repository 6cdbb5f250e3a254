// The interface of the Lua interpreter: the system's Lua 5.1.
//
// Destructors run when an error of Lua passes, as they do for an exception (see unwinding.cc).
#pragma once

#include <lua.hpp>

namespace banyan::scripts {

// Creates a state without libraries, which hashes strings as Redis does (see string_table.cc).
// Without `allocate` it uses malloc().
lua_State* new_state(lua_Alloc allocate = nullptr, void* context = nullptr);

// Whether an error runs destructors. It cannot if Lua was compiled without unwind tables.
bool errors_run_destructors(lua_State* lua);

// Lua calls its hook only between instructions. A C++ function that may take long calls this every
// few thousand steps, and so does one that has caught an error. If the script is being killed, this
// raises an error.
inline void call_hook(lua_State* lua) {
  if (const lua_Hook hook = lua_gethook(lua); hook != nullptr) hook(lua, nullptr);
}

// Calls the original from a closure that replaces one of Lua's own functions and holds it in this
// upvalue. The original runs in the closure's frame, so its errors have the right name and line.
inline int call_original(lua_State* lua, int upvalue) {
  return lua_tocfunction(lua, lua_upvalueindex(upvalue))(lua);
}

// The message is the same as that of Lua's own error.
inline int raise_out_of_memory(lua_State* lua) {
  lua_pushliteral(lua, "not enough memory");
  return lua_error(lua);
}

}  // namespace banyan::scripts
