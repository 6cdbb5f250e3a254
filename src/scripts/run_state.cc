#include "scripts/run_state.h"

#include "scripts/libraries/lua.h"

namespace banyan::scripts {

// The RunState is the context of the allocator, which all coroutines share.
RunState& state_of(lua_State* lua) {
  void* state = nullptr;
  (void)lua_getallocf(lua, &state);
  return *static_cast<RunState*>(state);
}

}  // namespace banyan::scripts
