// LuaProperty: a property of the libraries that scripts find, said in Lua. The script gets the
// input as its argument, and returns true where the property holds. A Lua error ends the program.
#pragma once

#include <cstdint>
#include <cstdio>

#include "base/check.h"
#include "scripts/libraries/libraries.h"

namespace banyan::scripts {

class LuaProperty {
 public:
  explicit LuaProperty(const char* script) : lua_(new_state()) {
    luaL_openlibs(lua_);
    push_json(lua_);
    lua_setglobal(lua_, "cjson");
    push_message_pack(lua_);
    lua_setglobal(lua_, "cmsgpack");
    push_struct(lua_);
    lua_setglobal(lua_, "struct");
    push_bit(lua_);
    lua_setglobal(lua_, "bit");
    lua_getglobal(lua_, "string");
    replace_search(lua_);
    lua_pop(lua_, 1);
    CHECK(luaL_dostring(lua_, kIsSame) == 0);
    CHECK(luaL_loadstring(lua_, script) == 0);
  }

  void check(const std::uint8_t* data, std::size_t size) {
    lua_pushvalue(lua_, 1);
    lua_pushlstring(lua_, reinterpret_cast<const char*>(data), size);
    if (lua_pcall(lua_, 1, 1, 0) != 0) std::fprintf(stderr, "%s\n", lua_tostring(lua_, -1));
    CHECK(lua_isboolean(lua_, -1) && lua_toboolean(lua_, -1) != 0);
    lua_settop(lua_, 1);
  }

 private:
  // Equal tables may be encoded in different orders, so properties compare values.
  static constexpr const char* kIsSame = R"(
    function is_same(a, b)
      if type(a) ~= 'table' or type(b) ~= 'table' then return a == b or (a ~= a and b ~= b) end
      for key, item in pairs(a) do if not is_same(item, b[key]) then return false end end
      for key in pairs(b) do if a[key] == nil then return false end end
      return true
    end)";

  lua_State* lua_;
};

}  // namespace banyan::scripts
