// cjson: its functions and options.
#include <limits>
#include <memory>
#include <string>

#include "scripts/libraries/json_decoder.h"
#include "scripts/libraries/json_encoder.h"
#include "scripts/libraries/libraries.h"

namespace banyan::scripts {
namespace {

constexpr int kOptionsIndex = -1;  // in Lua's registry, where references are positive
constexpr int kIntMax = std::numeric_limits<int>::max();

JsonOptions& json_options(lua_State* lua) {
  return *static_cast<JsonOptions*>(lua_touserdata(lua, lua_upvalueindex(1)));
}

int encode_json(lua_State* lua) {
  luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
  Text text(lua);
  JsonEncoder(lua, json_options(lua), text).value();
  return text.result();
}

int decode_json(lua_State* lua) {
  luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
  std::size_t size = 0;
  const char* text = luaL_checklstring(lua, 1, &size);
  if (size >= 2 && (text[0] == '\0' || text[1] == '\0'))
    luaL_error(lua, "JSON parser does not support UTF-16 or UTF-32");
  Text unescaped(lua);
  JsonDecoder(lua, json_options(lua), {text, size}, unescaped).document();
  return 1;
}

// Each option function sets the values that it is given, and returns the resulting settings.

JsonOptions& options_for(lua_State* lua, int arguments) {
  luaL_argcheck(lua, lua_gettop(lua) <= arguments, arguments + 1, "found too many arguments");
  lua_settop(lua, arguments);
  return json_options(lua);
}

int integer_option(lua_State* lua, int argument, int& option, int min, int max = kIntMax) {
  if (!lua_isnil(lua, argument)) {
    const int value = static_cast<int>(luaL_checkinteger(lua, argument));
    if (value < min || value > max) {
      lua_pushfstring(lua, "expected integer between %d and %d", min, max);
      luaL_argerror(lua, 1, lua_tostring(lua, -1));
    }
    option = value;
  }
  lua_pushinteger(lua, option);
  return 1;
}

int switch_option(lua_State* lua, int argument, int& option, bool may_be_null = false) {
  constexpr const char* kValues[] = {"off", "on", "null", nullptr};
  constexpr const char* kSwitch[] = {"off", "on", nullptr};
  if (lua_isboolean(lua, argument)) {
    option = lua_toboolean(lua, argument);
  } else if (!lua_isnil(lua, argument)) {
    option = luaL_checkoption(lua, argument, nullptr, may_be_null ? kValues : kSwitch);
  }
  if (option == 2) {
    lua_pushstring(lua, kValues[option]);
  } else {
    lua_pushboolean(lua, option);
  }
  return 1;
}

int encode_sparse_array(lua_State* lua) {
  JsonOptions& options = options_for(lua, 3);
  switch_option(lua, 1, options.encode_sparse_convert);
  integer_option(lua, 2, options.encode_sparse_ratio, 0);
  integer_option(lua, 3, options.encode_sparse_safe, 0);
  return 3;
}

int encode_max_depth(lua_State* lua) {
  return integer_option(lua, 1, options_for(lua, 1).encode_max_depth, 1);
}

int decode_max_depth(lua_State* lua) {
  return integer_option(lua, 1, options_for(lua, 1).decode_max_depth, 1);
}

int encode_number_precision(lua_State* lua) {
  return integer_option(lua, 1, options_for(lua, 1).encode_number_precision, 1, 14);
}

int encode_keep_buffer(lua_State* lua) {
  return switch_option(lua, 1, options_for(lua, 1).encode_keep_buffer);
}

int encode_invalid_numbers(lua_State* lua) {
  return switch_option(lua, 1, options_for(lua, 1).encode_invalid_numbers, true);
}

int decode_invalid_numbers(lua_State* lua) {
  return switch_option(lua, 1, options_for(lua, 1).decode_invalid_numbers);
}

int decode_array_with_array_mt(lua_State* lua) {
  return switch_option(lua, 1, options_for(lua, 1).decode_array_with_array_mt);
}

// Pushes a new cjson table with its own options, and returns those options.
JsonOptions& push_json_with_options(lua_State* lua) {
  constexpr luaL_Reg kFunctions[] = {{"encode", encode_json},
                                     {"decode", decode_json},
                                     {"encode_sparse_array", encode_sparse_array},
                                     {"encode_max_depth", encode_max_depth},
                                     {"decode_max_depth", decode_max_depth},
                                     {"encode_number_precision", encode_number_precision},
                                     {"encode_keep_buffer", encode_keep_buffer},
                                     {"encode_invalid_numbers", encode_invalid_numbers},
                                     {"decode_invalid_numbers", decode_invalid_numbers},
                                     {"decode_array_with_array_mt", decode_array_with_array_mt},
                                     {"new",
                                      [](lua_State* calling) {
                                        push_json_with_options(calling);
                                        return 1;
                                      }},
                                     {nullptr, nullptr}};
  lua_newtable(lua);
  auto* options =
      std::construct_at(static_cast<JsonOptions*>(lua_newuserdata(lua, sizeof(JsonOptions))));
  luaL_openlib(lua, nullptr, kFunctions, 1);
  lua_pushlightuserdata(lua, nullptr);
  lua_setfield(lua, -2, "null");
  lua_pushstring(lua, "cjson");
  lua_setfield(lua, -2, "_NAME");
  lua_pushstring(lua, "2.1.0");
  lua_setfield(lua, -2, "_VERSION");
  return *options;
}

}  // namespace

void push_json(lua_State* lua) {
  lua_pushlightuserdata(lua, &push_json_with_options(lua));
  lua_rawseti(lua, LUA_REGISTRYINDEX, kOptionsIndex);
}

void reset_json(lua_State* lua) {
  lua_rawgeti(lua, LUA_REGISTRYINDEX, kOptionsIndex);
  if (auto* options = static_cast<JsonOptions*>(lua_touserdata(lua, -1))) *options = {};
  lua_pop(lua, 1);
}

}  // namespace banyan::scripts
