#include "scripts/sandbox.h"

#include <string_view>

#include "base/check.h"
#include "scripts/control_flow.h"
#include "scripts/libraries/bounded.h"
#include "scripts/libraries/libraries.h"
#include "scripts/loading.h"
#include "scripts/run_state.h"
#include "scripts/values.h"

namespace banyan::scripts {
namespace {

constexpr const char* kReadOnly = "Attempt to modify a readonly table";

int refuse_change(lua_State* lua) { return luaL_error(lua, kReadOnly); }

// Every function here has the *lock* as its first upvalue. The lock is the protected table that
// getmetatable() returns for all protected tables, and it identifies them.
bool is_protected(lua_State* lua, int index) {
  if (!lua_istable(lua, index) || lua_getmetatable(lua, index) == 0) return false;
  push_raw_field(lua, "__metatable");
  const bool result = lua_rawequal(lua, -1, lua_upvalueindex(1)) != 0;
  lua_pop(lua, 2);
  return result;
}

void check_writable(lua_State* lua, int index) {
  if (is_protected(lua, index)) luaL_error(lua, kReadOnly);
}

// Pushes the hidden table of the protected table at `index`.
void push_hidden(lua_State* lua, int index) {
  lua_getmetatable(lua, index);
  lua_getfield(lua, -1, "__index");
  lua_remove(lua, -2);
}

int set_metatable(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  luaL_argcheck(lua, lua_isnil(lua, 2) || lua_istable(lua, 2), 2, "nil or table expected");
  check_writable(lua, 1);
  if (luaL_getmetafield(lua, 1, "__metatable") != 0)
    return luaL_error(lua, "cannot change a protected metatable");
  lua_settop(lua, 2);
  lua_setmetatable(lua, 1);
  return 1;
}

int raw_set(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  luaL_checkany(lua, 2);
  luaL_checkany(lua, 3);
  check_writable(lua, 1);
  lua_settop(lua, 3);
  lua_rawset(lua, 1);
  return 1;
}

int raw_get(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  luaL_checkany(lua, 2);
  lua_settop(lua, 2);
  if (is_protected(lua, 1)) {
    push_hidden(lua, 1);
    if (lua_istable(lua, -1)) lua_replace(lua, 1);
    lua_settop(lua, 2);
  }
  lua_rawget(lua, 1);
  return 1;
}

// For a protected table, this iterates over a copy. The second upvalue is Lua's next().
int pairs(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  if (is_protected(lua, 1)) {
    lua_newtable(lua);
    push_hidden(lua, 1);
    const int copy = lua_gettop(lua) - 1, hidden = lua_gettop(lua);
    lua_pushnil(lua);
    while (lua_istable(lua, hidden) && lua_next(lua, hidden) != 0) {
      lua_pushvalue(lua, -2);
      lua_insert(lua, -2);
      lua_rawset(lua, copy);
    }
    lua_pushvalue(lua, copy);
    lua_replace(lua, 1);
  }
  lua_pushvalue(lua, lua_upvalueindex(2));
  lua_pushvalue(lua, 1);
  lua_pushnil(lua);
  return 3;
}

// A script cannot stop or slow down garbage collection, because that would affect other scripts.
int collect_garbage(lua_State* lua) {
  constexpr const char* kOptions[] = {"collect", "count",    "step",       "stop",
                                      "restart", "setpause", "setstepmul", nullptr};
  const std::string_view option = kOptions[luaL_checkoption(lua, 1, "collect", kOptions)];
  call_hook(lua);
  if (option == "count") {
    lua_pushnumber(lua, lua_gc(lua, LUA_GCCOUNT, 0) + lua_gc(lua, LUA_GCCOUNTB, 0) / 1024.0);
  } else if (option == "step") {
    lua_pushboolean(lua, lua_gc(lua, LUA_GCSTEP, static_cast<int>(luaL_optinteger(lua, 2, 0))));
  } else {
    if (option == "collect") lua_gc(lua, LUA_GCCOLLECT, 0);
    lua_pushinteger(lua, 0);
  }
  return 1;
}

// The second upvalue is Lua's table.sort().
int sort_list(lua_State* lua) {
  prepare_sort(lua);
  return call_original(lua, 2);
}

// Wraps a function that changes its first argument, so that it refuses protected tables.
template <lua_CFunction Change>
int change_table(lua_State* lua) {
  check_writable(lua, 1);
  return Change(lua);
}

int clock_seconds(lua_State* lua) {
  lua_pushnumber(lua, state_of(lua).host->seconds());
  return 1;
}

int refuse_missing(lua_State* lua) {
  const char* const name = lua_tostring(lua, 2);
  return luaL_error(lua, "Script attempted to access nonexistent global variable '%s'",
                    name == nullptr ? luaL_typename(lua, 2) : name);
}

int handle_error(lua_State* lua) {
  lua_settop(lua, 1);
  if (!lua_istable(lua, 1)) {
    const char* text = lua_tostring(lua, 1);
    if (lua_isboolean(lua, 1)) text = lua_toboolean(lua, 1) != 0 ? "true" : "false";
    lua_pushfstring(lua, "ERR %s", text == nullptr ? luaL_typename(lua, 1) : text);
    lua_createtable(lua, 0, 3);
    lua_insert(lua, -2);
    lua_setfield(lua, -2, "err");
    lua_replace(lua, 1);
  }
  lua_Debug where{};
  bool is_known = lua_getstack(lua, 1, &where) != 0 && lua_getinfo(lua, "Sl", &where) != 0;
  if (is_known && where.currentline < 0)  // a C++ function has no lines, so use its caller
    is_known = lua_getstack(lua, 2, &where) != 0 && lua_getinfo(lua, "Sl", &where) != 0;
  if (!is_known) return 1;
  lua_pushstring(lua, where.source);
  lua_setfield(lua, 1, "source");
  lua_pushinteger(lua, where.currentline);
  lua_setfield(lua, 1, "line");
  return 1;
}

// Builds the sandbox; the lock is on the stack at kLock.
class Builder {
 public:
  explicit Builder(lua_State* lua) : lua_(lua) {}

  void build();

 private:
  static constexpr int kScriptTable = 1, kRegistrationTable = 2, kLock = 3, kGlobals = 4;

  void make_lock();
  void open_library(const char* name, lua_CFunction opener);
  void push_guarded(lua_CFunction function, const char* original = nullptr);
  void set_functions();
  void set_libraries();
  void replace(const char* name, lua_CFunction by);
  void protect_string_methods();
  void clear_first_globals();
  void push_protected();
  void push_copy(int of);
  void refuse_missing_in(int index);

  lua_State* lua_;
};

void Builder::make_lock() {
  lua_newtable(lua_);
  lua_createtable(lua_, 0, 2);
  lua_pushvalue(lua_, kLock);
  lua_setfield(lua_, -2, "__metatable");
  lua_pushcfunction(lua_, refuse_change);
  lua_setfield(lua_, -2, "__newindex");
  lua_setmetatable(lua_, kLock);
}

// Replaces the table on the top of the stack with a protected one.
void Builder::push_protected() {
  lua_newtable(lua_);
  lua_createtable(lua_, 0, 3);
  lua_pushvalue(lua_, -3);
  lua_setfield(lua_, -2, "__index");
  lua_pushvalue(lua_, kLock);
  lua_setfield(lua_, -2, "__metatable");
  lua_pushcfunction(lua_, refuse_change);
  lua_setfield(lua_, -2, "__newindex");
  lua_setmetatable(lua_, -2);
  lua_remove(lua_, -2);
}

void Builder::open_library(const char* name, lua_CFunction opener) {
  lua_pushcfunction(lua_, opener);
  lua_pushstring(lua_, name);
  lua_call(lua_, 1, 0);
}

// `original` names a global function that `function` receives as its second upvalue.
void Builder::push_guarded(lua_CFunction function, const char* original) {
  lua_pushvalue(lua_, kLock);
  if (original != nullptr) lua_getglobal(lua_, original);
  lua_pushcclosure(lua_, function, original == nullptr ? 1 : 2);
}

void Builder::set_functions() {
  for (const char* const name :
       {"tostring", "next", "assert", "tonumber", "rawequal", "getmetatable", "type", "select",
        "gcinfo", "ipairs", "_VERSION", "error"}) {
    lua_getglobal(lua_, name);
    lua_setfield(lua_, kGlobals, name);
  }
  constexpr luaL_Reg kGuarded[] = {
      {"setmetatable", set_metatable},     {"rawset", raw_set},       {"rawget", raw_get},
      {"collectgarbage", collect_garbage}, {"pcall", protected_call}, {"xpcall", call_with_handler},
      {"loadstring", load_string},         {"load", load_pieces},     {"unpack", unpack_list}};
  for (const luaL_Reg& function : kGuarded) {
    push_guarded(function.func);
    lua_setfield(lua_, kGlobals, function.name);
  }
  push_guarded(pairs, "next");
  lua_setfield(lua_, kGlobals, "pairs");
}

// Replaces a function of the library on the top of the stack with `by`, which receives the original
// as its second upvalue.
void Builder::replace(const char* name, lua_CFunction by) {
  lua_pushvalue(lua_, kLock);
  lua_getfield(lua_, -2, name);
  CHECK(lua_isfunction(lua_, -1));
  lua_pushcclosure(lua_, by, 2);
  lua_setfield(lua_, -2, name);
}

// Methods of strings find the library through the metatable of all strings. Scripts that ask for it
// get a protected one.
void Builder::protect_string_methods() {
  lua_pushliteral(lua_, "");
  lua_getmetatable(lua_, -1);
  lua_newtable(lua_);
  lua_getfield(lua_, kGlobals, "string");
  lua_setfield(lua_, -2, "__index");
  push_protected();
  lua_setfield(lua_, -2, "__metatable");
  lua_pop(lua_, 2);
}

// The table into which Lua opened its libraries stays the environment of their functions. It has
// dofile() and the unprotected libraries, so it must be empty if a script ever gets hold of it.
void Builder::clear_first_globals() {
  lua_pushnil(lua_);
  while (lua_next(lua_, LUA_GLOBALSINDEX) != 0) {
    lua_pop(lua_, 1);
    lua_pushvalue(lua_, -1);
    lua_pushnil(lua_);
    lua_rawset(lua_, LUA_GLOBALSINDEX);
  }
}

void Builder::set_libraries() {
  const auto set = [&](const char* name) {
    push_protected();
    lua_setfield(lua_, kGlobals, name);
  };
  push_bit(lua_);
  set("bit");
  lua_getglobal(lua_, "coroutine");
  guard_coroutines(lua_);
  set("coroutine");
  lua_getglobal(lua_, "string");
  replace_search(lua_);
  replace("rep", repeat_string);
  set("string");
  lua_getglobal(lua_, "table");
  replace("insert", change_table<insert_element>);
  replace("remove", change_table<remove_element>);
  replace("sort", change_table<sort_list>);
  replace("foreach", visit_pairs);
  replace("foreachi", visit_elements);
  set("table");
  lua_getglobal(lua_, "math");
  replace_random(lua_, state_of(lua_).random_sequence);
  set("math");
  lua_newtable(lua_);
  lua_pushcfunction(lua_, clock_seconds);
  lua_setfield(lua_, -2, "clock");
  set("os");
  push_json(lua_);
  set("cjson");
  push_message_pack(lua_);
  set("cmsgpack");
  push_struct(lua_);
  set("struct");
}

void Builder::push_copy(int of) {
  lua_newtable(lua_);
  lua_pushnil(lua_);
  while (lua_next(lua_, of) != 0) {
    lua_pushvalue(lua_, -2);
    lua_insert(lua_, -2);
    lua_rawset(lua_, -4);
  }
}

void Builder::refuse_missing_in(int index) {
  lua_createtable(lua_, 0, 1);
  lua_pushcfunction(lua_, refuse_missing);
  lua_setfield(lua_, -2, "__index");
  lua_setmetatable(lua_, index);
}

void Builder::build() {
  luaL_checkstack(lua_, 2 * LUA_MINSTACK, "sandbox");
  make_lock();
  lua_newtable(lua_);  // kGlobals
  open_library("", luaopen_base);
  open_library(LUA_TABLIBNAME, luaopen_table);
  open_library(LUA_STRLIBNAME, luaopen_string);
  open_library(LUA_MATHLIBNAME, luaopen_math);
  set_functions();
  set_libraries();
  protect_string_methods();
  keep_error_texts(lua_);
  clear_first_globals();
  lua_pushvalue(lua_, kScriptTable);
  push_protected();
  lua_pushvalue(lua_, -1);
  lua_setfield(lua_, kGlobals, "redis");
  lua_setfield(lua_, kGlobals, "server");

  const int begin = lua_gettop(lua_);
  lua_pushcfunction(lua_, handle_error);
  for (const int environment : {kScriptEnvironment, kFunctionEnvironment}) {
    push_copy(kGlobals);
    refuse_missing_in(lua_gettop(lua_));
    lua_pushvalue(lua_, -1);
    push_protected();
    lua_pushvalue(lua_, -1);
    lua_setfield(lua_, -3, "_G");
    lua_insert(lua_, -2);  // the environment, then its hidden table
    if (environment == kFunctionEnvironment) {
      lua_getmetatable(lua_, -2);
      lua_insert(lua_, -2);
    }
  }
  lua_newtable(lua_);
  lua_pushvalue(lua_, kRegistrationTable);
  refuse_missing_in(lua_gettop(lua_));
  push_protected();
  lua_pushvalue(lua_, -1);
  lua_setfield(lua_, -3, "redis");
  lua_setfield(lua_, -2, "server");
  refuse_missing_in(lua_gettop(lua_));

  lua_pushvalue(lua_, begin + kScriptEnvironment);
  lua_replace(lua_, LUA_GLOBALSINDEX);
  for (int i = 0; i < begin; ++i) lua_remove(lua_, 1);
}

}  // namespace

void open_sandbox(lua_State* lua) { Builder(lua).build(); }

}  // namespace banyan::scripts
