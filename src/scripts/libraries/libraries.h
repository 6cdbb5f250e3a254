// The libraries that scripts can use in addition to Lua's own: bit, cjson, cmsgpack and struct.
// Their functions, options, errors and results are those of Redis 7.2.
//
// Invariants   Any arguments produce a result or a Lua error. Nothing is read or written outside of
//              the strings and tables that Lua owns. Nesting is bounded.
//              Decoded tables start empty and grow, as in Redis, because reserving space in advance
//              would change the order of pairs() and the length of a list with holes.
// Threads      The same as for Interpreter: one thread at a time.
// Failure      Failures raise Lua errors, including when the interpreter runs out of memory.
#pragma once

#include "scripts/libraries/lua.h"

namespace banyan::scripts {

// Each pushes a new table with the functions of its library.
void push_bit(lua_State* lua);
void push_json(lua_State* lua);
void push_message_pack(lua_State* lua);
void push_struct(lua_State* lua);
// Restores the cjson options that a script has changed. Call this after each script; it costs one
// lookup in Lua's registry. A lua_State has one library from push_json(). The instances that
// scripts create with cjson.new end with the script.
void reset_json(lua_State* lua);
// Replaces the random functions of Lua's `math` table, which is on the top of the stack. After
// math.randomseed(), they return the same numbers on every machine. Before that, the numbers depend
// on `sequence`, and sequence 0 matches Redis.
void replace_random(lua_State* lua, unsigned sequence);
// Replaces the pattern searches of Lua's `string` table, which is on the top of the stack, with
// versions that behave as in Lua 5.1 but can be interrupted.
void replace_search(lua_State* lua);

}  // namespace banyan::scripts
