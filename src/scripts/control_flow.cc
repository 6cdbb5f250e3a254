#include "scripts/control_flow.h"

#include <utility>

#include "scripts/run_state.h"

namespace banyan::scripts {
namespace {

constexpr const char* kHandlerFailed = "error in error handling";

// Returns to Lua the values false and the error that is on the top of the stack.
int return_caught(lua_State* lua) {
  lua_pushboolean(lua, 0);
  lua_insert(lua, -2);
  return 2;
}

// Lua grows the stack for the arguments before the coroutine can catch errors, and terminates the
// process if that fails. The stack is therefore grown here, where it may exceed the limit once.
void reserve_arguments(lua_State* lua, lua_State* coroutine, int count) {
  RunState& state = state_of(lua);
  if (state.memory_bytes.load(std::memory_order_relaxed) > state.memory_limit)
    raise_out_of_memory(lua);
  const std::size_t limit = std::exchange(state.memory_limit, RunState::kUnlimited);
  (void)lua_checkstack(coroutine, count);
  state.memory_limit = limit;
}

// Each coroutine counts its own instructions, so short ones never reach the hook by themselves.
int resume_coroutine(lua_State* lua) {
  if (lua_State* const coroutine = lua_tothread(lua, 1))
    reserve_arguments(lua, coroutine, lua_gettop(lua) - 1);
  const int count = call_original(lua, 1);
  call_hook(lua);
  return count;
}

// The original function expects its coroutine in the first upvalue.
int resume_wrapped(lua_State* lua) {
  call_hook(lua);
  reserve_arguments(lua, lua_tothread(lua, lua_upvalueindex(1)), lua_gettop(lua));
  return call_original(lua, 2);
}

int wrap_coroutine(lua_State* lua) {
  (void)call_original(lua, 1);
  (void)lua_getupvalue(lua, -1, 1);
  lua_insert(lua, -2);
  lua_pushcclosure(lua, resume_wrapped, 2);
  return 1;
}

}  // namespace

// As in Redis, pcall() returns the error of a command as a string, not as the table that
// redis.call() raises. For any other table, Redis returns its field `err` as a third value.
int protected_call(lua_State* lua) {
  luaL_checkany(lua, 1);
  lua_pushboolean(lua, 1);
  lua_insert(lua, 1);
  if (lua_pcall(lua, lua_gettop(lua) - 2, LUA_MULTRET, 0) == 0) return lua_gettop(lua);
  call_hook(lua);
  lua_pushboolean(lua, 0);
  lua_replace(lua, 1);
  if (lua_istable(lua, 2)) {
    lua_getfield(lua, 2, "err");
    if (lua_isstring(lua, 3) != 0) lua_replace(lua, 2);
  }
  return lua_gettop(lua);
}

// The handler runs after the error has unwound the function. Lua's own xpcall() would run it inside
// the hook that kills a script, where nothing could interrupt the handler.
int call_with_handler(lua_State* lua) {
  luaL_checkany(lua, 2);
  lua_settop(lua, 2);
  lua_pushboolean(lua, 1);
  lua_pushvalue(lua, 1);
  if (lua_pcall(lua, 0, LUA_MULTRET, 0) == 0) return lua_gettop(lua) - 2;
  // As in Lua, an error of the handler goes to the handler again.
  for (int attempt = 0;; ++attempt) {
    call_hook(lua);
    if (attempt == LUAI_MAXCCALLS || !lua_isfunction(lua, 2)) break;
    lua_pushvalue(lua, 2);
    lua_insert(lua, -2);
    if (lua_pcall(lua, 1, 1, 0) == 0) return return_caught(lua);
  }
  lua_pushstring(lua, kHandlerFailed);
  return return_caught(lua);
}

void guard_coroutines(lua_State* lua) {
  constexpr luaL_Reg kGuards[] = {{"resume", resume_coroutine}, {"wrap", wrap_coroutine}};
  for (const luaL_Reg& guard : kGuards) {
    lua_getfield(lua, -1, guard.name);
    lua_pushcclosure(lua, guard.func, 1);
    lua_setfield(lua, -2, guard.name);
  }
}

void keep_error_texts(lua_State* lua) {
  for (const char* const text :
       {kHandlerFailed, "C stack overflow", "cannot resume non-suspended coroutine"}) {
    lua_pushstring(lua, text);
    (void)luaL_ref(lua, LUA_REGISTRYINDEX);
  }
}

}  // namespace banyan::scripts
