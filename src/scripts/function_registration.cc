// Implements redis.register_function(), which a library calls while it is being loaded.
#include <algorithm>

#include "scripts/run_state.h"
#include "scripts/server_library.h"
#include "scripts/values.h"

namespace banyan::scripts {
namespace {

std::string string_at(lua_State* lua, int index) {
  std::size_t size = 0;
  const char* const text = lua_tolstring(lua, index, &size);
  return {text, size};
}

// Reads the list of flags on the top of the stack.
bool read_traits(lua_State* lua, Trait& traits) {
  for (int i = 1;; ++i) {
    lua_rawgeti(lua, -1, i);
    if (lua_isnil(lua, -1)) {
      lua_pop(lua, 1);
      return true;
    }
    const Trait trait = lua_isstring(lua, -1) == 0 ? Trait::none : find_trait(string_at(lua, -1));
    lua_pop(lua, 1);
    if (trait == Trait::none) return false;
    traits = traits | trait;
  }
}

// Reads one named argument, whose name is below its value on the stack. Returns an error message,
// or null on success.
const char* read_argument(lua_State* lua, Function& function) {
  if (lua_type(lua, -2) != LUA_TSTRING)
    return "named argument key given to redis.register_function is not a string";
  const std::string name = lower(string_at(lua, -2));
  if (name == "function_name") {
    if (lua_isstring(lua, -1) == 0)
      return "function_name argument given to redis.register_function must be a string";
    function.name = string_at(lua, -1);
  } else if (name == "description") {
    if (lua_isstring(lua, -1) == 0)
      return "description argument given to redis.register_function must be a string";
    function.description = string_at(lua, -1);
  } else if (name == "callback") {
    if (!lua_isfunction(lua, -1))
      return "callback argument given to redis.register_function must be a function";
    lua_pushvalue(lua, -1);
    function.reference = luaL_ref(lua, LUA_REGISTRYINDEX);
  } else if (name == "flags") {
    if (!lua_istable(lua, -1))
      return "flags argument to redis.register_function must be a table representing function "
             "flags";
    if (!read_traits(lua, function.traits)) return "unknown flag given";
  } else {
    return "unknown argument given to redis.register_function";
  }
  return nullptr;
}

const char* read_named(lua_State* lua, Function& function) {
  if (!lua_istable(lua, 1))
    return "calling redis.register_function with a single argument is only applicable to Lua table "
           "(representing named arguments).";
  lua_pushnil(lua);
  while (lua_next(lua, 1) != 0) {
    if (const char* const wrong = read_argument(lua, function)) return wrong;
    lua_pop(lua, 1);
  }
  if (function.name.empty()) return "redis.register_function must get a function name argument";
  if (function.reference == 0) return "redis.register_function must get a callback argument";
  return nullptr;
}

const char* read_in_order(lua_State* lua, Function& function) {
  if (lua_isstring(lua, 1) == 0)
    return "first argument to redis.register_function must be a string";
  if (!lua_isfunction(lua, 2))
    return "second argument to redis.register_function must be a function";
  function.name = string_at(lua, 1);
  lua_pushvalue(lua, 2);
  function.reference = luaL_ref(lua, LUA_REGISTRYINDEX);
  return nullptr;
}

}  // namespace

int register_function(lua_State* lua) {
  std::vector<Function>* const functions = state_of(lua).registered;
  if (functions == nullptr)
    return raise_error(lua, "redis.register_function can only be called on FUNCTION LOAD command");
  const int count = lua_gettop(lua);
  if (count < 1 || count > 2)
    return raise_error(lua, "wrong number of arguments to redis.register_function");
  Function function;
  const char* wrong = count == 1 ? read_named(lua, function) : read_in_order(lua, function);
  if (wrong == nullptr && !is_valid_name(function.name))
    wrong =
        "Library names can only contain letters, numbers, or underscores(_) and must be at least "
        "one character long";
  if (wrong == nullptr &&
      std::ranges::find(*functions, function.name, &Function::name) != functions->end())
    wrong = "Function already exists in the library";
  if (wrong != nullptr) {
    if (function.reference != 0) luaL_unref(lua, LUA_REGISTRYINDEX, function.reference);
    return raise_error(lua, wrong);
  }
  functions->push_back(std::move(function));
  return 0;
}

}  // namespace banyan::scripts
