// ScriptsTest: a Lua state with the libraries, and the results of short scripts as text.
#pragma once

#include <gtest/gtest.h>

#include <string>

#include "scripts/libraries/libraries.h"

namespace banyan::scripts {

struct ScriptsTest : testing::Test {
  ScriptsTest() : lua(new_state()) {
    luaL_openlibs(lua);
    push_json(lua);
    lua_setglobal(lua, "cjson");
    push_message_pack(lua);
    lua_setglobal(lua, "cmsgpack");
    push_struct(lua);
    lua_setglobal(lua, "struct");
    lua_getglobal(lua, "string");
    replace_search(lua);
  }
  ~ScriptsTest() override { lua_close(lua); }
  ScriptsTest(const ScriptsTest&) = delete;
  ScriptsTest& operator=(const ScriptsTest&) = delete;

  // Returns the results separated by spaces, or the error.
  std::string run(const std::string& script) {
    lua_settop(lua, 0);
    if (luaL_loadbuffer(lua, script.data(), script.size(), "@test") == 0)
      lua_pcall(lua, 0, LUA_MULTRET, 0);
    std::string results;
    const int count = lua_gettop(lua);
    for (int i = 1; i <= count; ++i) {
      lua_getglobal(lua, "tostring");
      lua_pushvalue(lua, i);
      lua_call(lua, 1, 1);
      std::size_t size = 0;
      const char* text = lua_tolstring(lua, -1, &size);
      results.append(i > 1 ? " " : "").append(text, size);
    }
    return results;
  }
  // Works like run(), with a hook that raises an error. The hook's interval is so long that only
  // functions which call the hook themselves trigger it.
  std::string run_interrupted(const std::string& script) {
    const lua_Hook hook = [](lua_State* state, lua_Debug*) { luaL_error(state, "interrupted"); };
    lua_sethook(lua, hook, LUA_MASKCOUNT, 100'000'000);
    std::string results = run(script);
    lua_sethook(lua, nullptr, 0, 0);
    return results;
  }
  std::string value_of(const std::string& expression) { return run("return (" + expression + ")"); }

  lua_State* lua;
};

}  // namespace banyan::scripts
