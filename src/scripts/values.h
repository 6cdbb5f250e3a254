// How values pass between Lua and the protocol: replies of commands become Lua values, and what a
// script returns becomes its reply. The conversions are those of Redis 7.2.
//
// Threads   As the interpreter.
// Failure   Lua errors: call inside a protected call.
#pragma once

#include <span>
#include <string>

#include "resp/reply_writer.h"
#include "scripts/libraries/lua.h"

namespace banyan::scripts {

// Pushes a table for so many elements, none of which is nil. It has the room that it would have
// after growing, as lists do in Redis, because the length of a list with holes depends on that.
void push_list_for(lua_State* lua, std::size_t count);

// Pushes the value of the reply that `replies` begins with, and takes the reply from it.
void push_reply(lua_State* lua, Bytes& replies);

// What redis.pcall() returns, and redis.call() raises: {err = "ERR text"}. `line` is the reply
// without the '-'. `is_counted`: the statistics of errors have it already.
void push_error(lua_State* lua, Bytes line, bool is_counted);
// Raises {err = "ERR text"}.
int raise_error(lua_State* lua, Bytes text);
// These two look at the table on the top of the stack. They run no metamethod, so they may be
// called outside of a protected call.
bool is_counted_error(lua_State* lua);
void push_raw_field(lua_State* lua, const char* name);

// Text of a number that is a word of a command: all digits, where tostring() rounds.
Bytes number_text(double number, std::span<char, 48> room);

// Writes the value on the top of the stack, and pops it. `knows_resp3`: the script has asked for
// RESP3 (redis.setresp), in which a boolean is one. The reply is an error if its bytes, with 64
// more for each value, exceed `effort_max`: a few tables that hold each other twice are endless.
struct Written {
  bool is_error = false;
  std::string new_error;  // that the statistics do not have yet
};
Written write_value(lua_State* lua, resp::ReplyWriter& reply, bool knows_resp3,
                    std::size_t effort_max);

}  // namespace banyan::scripts
