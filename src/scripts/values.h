// How values pass between Lua and the protocol: replies of commands become Lua values, and what a
// script returns becomes its reply. The conversions are those of Redis 7.2.
//
// Threads   The same as for Interpreter.
// Failure   Lua errors: call inside a protected call.
#pragma once

#include <span>
#include <string>

#include "resp/reply_writer.h"
#include "scripts/libraries/lua.h"

namespace banyan::scripts {

// Pushes a table for `count` non-nil elements. It gets the capacity that it would have after
// growing, as lists do in Redis, because the length of a list with holes depends on the capacity.
void push_list_for(lua_State* lua, std::size_t count);

// Pushes the value of the first reply in `replies`, and removes that reply.
void push_reply(lua_State* lua, Bytes& replies);

// Pushes {err = "ERR text"}, which redis.pcall() returns and redis.call() raises. `line` is the
// reply without the '-'. `is_counted` means that the error statistics already include it.
void push_error(lua_State* lua, Bytes line, bool is_counted);
// Raises {err = "ERR text"}.
int raise_error(lua_State* lua, Bytes text);
// These two look at the table on the top of the stack. They run no metamethod, so they may be
// called outside of a protected call.
bool is_counted_error(lua_State* lua);
void push_raw_field(lua_State* lua, const char* name);

// Formats a number as an argument of a command. It keeps all digits, whereas tostring() rounds.
Bytes number_text(double number, std::span<char, 48> room);

// write_value() writes the value on the top of the stack, and pops it. `knows_resp3` means that the
// script has selected RESP3 with redis.setresp(), so booleans are written as booleans. The reply is
// an error if its bytes, plus 64 for each value, exceed `effort_max`. The limit is needed because a
// few tables that refer to each other twice expand to a practically endless reply.
struct Written {
  bool is_error = false;
  std::string new_error;  // an error that is not yet counted in the statistics
};
Written write_value(lua_State* lua, resp::ReplyWriter& reply, bool knows_resp3,
                    std::size_t effort_max);

}  // namespace banyan::scripts
