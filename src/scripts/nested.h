// Nested: a function that calls back into Lua takes some of the thread's stack, which Lua does not
// count. It holds one of these meanwhile.
//
// Threads   As the interpreter.
// Failure   A Lua error if too many are nested.
#pragma once

#include "scripts/libraries/lua.h"
#include "scripts/run_state.h"

namespace banyan::scripts {

class Nested {
 public:
  explicit Nested(lua_State* lua) : depth_(state_of(lua).depth) {
    constexpr int kDepthMax = 200;
    if (depth_ >= kDepthMax) luaL_error(lua, "C stack overflow");
    ++depth_;
  }
  ~Nested() { --depth_; }
  Nested(const Nested&) = delete;
  Nested& operator=(const Nested&) = delete;

 private:
  int& depth_;
};

}  // namespace banyan::scripts
