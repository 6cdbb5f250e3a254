// Sandbox: the initial environment of scripts. It is protected, so that no script can leave state
// for other scripts to find.
//
// Vocabulary   A *protected* table cannot be changed. Lua has no read-only tables, so scripts get
//              an empty proxy table, through which they read the *hidden* table.
//              An *environment* is the protected table of a script's global variables.
// Invariants   No function that scripts can reach changes a protected table or returns its hidden
//              table. None accepts byte code, stops Lua's garbage collection, or runs after its
//              script has ended (there are no finalizers).
// Threads      The same as for Interpreter.
#pragma once

#include "scripts/libraries/lua.h"

namespace banyan::scripts {

// The indexes at the bottom of the stack where open_sandbox() leaves the values that every run
// needs.
enum SandboxIndex : int {
  kErrorHandler = 1,     // adds the source location to an error
  kScriptEnvironment,    // the environment of EVAL's scripts
  kScriptGlobals,        // its hidden table, in which KEYS and ARGV are set
  kFunctionEnvironment,  // the environment of libraries and their functions
  kFunctionMetatable,    // its metatable, whose __index is one of the next two
  kFunctionGlobals,      // the globals of running functions
  kRegistrationGlobals,  // the globals of a library while it registers its functions
  kSandboxEnd = kRegistrationGlobals
};

// Must run within a protected call. Its two Lua arguments are the `redis` tables for scripts and
// for libraries that register functions. It leaves the values of SandboxIndex on the stack.
void open_sandbox(lua_State* lua);

}  // namespace banyan::scripts
