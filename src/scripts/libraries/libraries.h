// The libraries that scripts find beside Lua's own: bit, cjson, cmsgpack, struct. Their functions,
// options, errors and results are those of Redis 7.2.
//
// Invariants   Whatever a script passes gives a result or a Lua error; nothing is read or written
//              outside of the strings and tables that Lua owns. Nesting is bounded.
//              Decoded tables grow from nothing, as in Redis: room that is reserved in advance
//              would change the order of pairs(), and the length of a list with holes.
// Threads      As the interpreter: one at a time.
// Failure      Lua errors, also for the end of the interpreter's memory.
#pragma once

#include "scripts/libraries/lua.h"

namespace banyan::scripts {

// Each pushes a new table with the functions of its library.
void push_bit(lua_State* lua);
void push_json(lua_State* lua);
void push_message_pack(lua_State* lua);
void push_struct(lua_State* lua);
// Puts back the options of cjson that a script has changed: to be called after each script. Costs
// one look into Lua's registry. A lua_State has one library of push_json(); those that scripts make
// themselves (cjson.new) end with them.
void reset_json(lua_State* lua);
// Gives the table on the top of the stack, Lua's `math`, numbers that are the same everywhere
// after math.randomseed(). Before that they depend on `sequence`; 0 has those of Redis.
void replace_random(lua_State* lua, unsigned sequence);
// Gives the one there, `string`, the searches for patterns of Lua 5.1, which can be interrupted.
void replace_search(lua_State* lua);

}  // namespace banyan::scripts
