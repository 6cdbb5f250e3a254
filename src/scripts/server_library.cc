#include "scripts/server_library.h"

#include "base/check.h"
#include "base/version.h"
#include "scripts/run_state.h"
#include "scripts/values.h"

namespace banyan::scripts {
namespace {

Bytes text_at(lua_State* lua, int index) {
  std::size_t size = 0;
  const char* const text = lua_tolstring(lua, index, &size);
  return {text, size};
}

int return_error(lua_State* lua, Bytes text) {
  push_error(lua, std::string("ERR ").append(text), false);
  return 1;
}

constexpr Bytes kWrongArguments = "wrong number or type of arguments";

int error_reply(lua_State* lua) {
  if (lua_gettop(lua) != 1 || lua_type(lua, 1) != LUA_TSTRING)
    return return_error(lua, kWrongArguments);
  Bytes text = text_at(lua, 1);
  if (text.starts_with('-')) text.remove_prefix(1);
  while (text.ends_with('\r') || text.ends_with('\n')) text.remove_suffix(1);
  push_error(lua, text, false);
  return 1;
}

int status_reply(lua_State* lua) {
  if (lua_gettop(lua) != 1 || lua_type(lua, 1) != LUA_TSTRING)
    return return_error(lua, kWrongArguments);
  lua_createtable(lua, 0, 1);
  lua_insert(lua, 1);
  lua_setfield(lua, 1, "ok");
  return 1;
}

int sha1_hex(lua_State* lua) {
  if (lua_gettop(lua) != 1) return raise_error(lua, "wrong number of arguments");
  const std::string digest = script_digest(text_at(lua, 1));
  lua_pushlstring(lua, digest.data(), digest.size());
  return 1;
}

// Scripts are always replicated by their effects, so this only reports success.
int replicate_commands(lua_State* lua) {
  lua_pushboolean(lua, 1);
  return 1;
}

int do_nothing(lua_State* lua) {
  lua_pushboolean(lua, 0);
  return 1;
}

// Collects the words of a command from the arguments, which stay on the stack and so stay alive.
bool take_words(lua_State* lua, RunState& state) {
  std::vector<Bytes>& words = state.words;
  words.clear();
  const int count = lua_gettop(lua);
  if (count == 0) {
    push_error(lua, "ERR Please specify at least one argument for this redis lib call", false);
    return false;
  }
  std::size_t number_count = 0;
  for (int i = 1; i <= count; ++i) number_count += lua_type(lua, i) == LUA_TNUMBER ? 1 : 0;
  if (state.numbers.size() < number_count) state.numbers.resize(number_count);
  std::size_t number = 0;
  for (int i = 1; i <= count; ++i) {
    const int type = lua_type(lua, i);
    if (type == LUA_TNUMBER) {
      words.push_back(number_text(lua_tonumber(lua, i), state.numbers[number++]));
    } else if (type == LUA_TSTRING) {
      words.push_back(text_at(lua, i));
    } else {
      push_error(lua, "ERR Lua redis lib command arguments must be strings or integers", false);
      return false;
    }
  }
  return true;
}

int call_command(lua_State* lua, bool raises) {
  call_hook(lua);  // one command may take as long as millions of instructions
  RunState& state = state_of(lua);
  if (!take_words(lua, state)) return raises ? lua_error(lua) : 1;
  state.scratch.clear();  // an error may have left the last reply there
  resp::Output& output = state.scratch.output();
  if (const Result<> ran = state.host->run_command(state.words, state.protocol, output); !ran) {
    call_hook(lua);  // the command may have failed because the script is being killed
    push_error(lua, ran.error().reply_line(), true);
    return raises ? lua_error(lua) : 1;
  }
  CHECK(!output.empty());
  Bytes reply = state.scratch.reply();
  const bool failed = reply.starts_with('-');
  lua_settop(lua, 0);  // there may be thousands of words
  push_reply(lua, reply);
  state.scratch.clear();
  return failed && raises ? lua_error(lua) : 1;
}

int may_run(lua_State* lua) {
  RunState& state = state_of(lua);
  if (!take_words(lua, state)) return lua_error(lua);
  const Result<bool> allowed = state.host->may_run(state.words);
  if (!allowed) return raise_error(lua, allowed.error().text());
  lua_pushboolean(lua, *allowed ? 1 : 0);
  return 1;
}

int log(lua_State* lua) {
  const int count = lua_gettop(lua);
  if (count < 2) return raise_error(lua, "redis.log() requires two arguments or more.");
  if (lua_isnumber(lua, 1) == 0)
    return raise_error(lua, "First argument must be a number (log level).");
  const auto level = static_cast<int>(lua_tonumber(lua, 1));
  if (level < 0 || level > 3) return raise_error(lua, "Invalid debug level.");
  std::string line;
  for (int i = 2; i <= count; ++i) {
    if (lua_isstring(lua, i) == 0) continue;
    if (i > 2) line += ' ';
    line += text_at(lua, i);
  }
  state_of(lua).host->log(static_cast<LogLevel>(level), line);
  return 0;
}

int set_protocol(lua_State* lua) {
  if (lua_gettop(lua) != 1) return raise_error(lua, "redis.setresp() requires one argument.");
  const auto version = static_cast<int>(lua_tonumber(lua, 1));
  if (version != 2 && version != 3) return raise_error(lua, "RESP version must be 2 or 3.");
  state_of(lua).protocol = version == 3 ? resp::Protocol::resp3 : resp::Protocol::resp2;
  return 0;
}

// The append-only file and the replicas read the same log, so a script can choose only between both
// and neither.
int set_logging(lua_State* lua) {
  if (lua_gettop(lua) != 1) return raise_error(lua, "redis.set_repl() requires one argument.");
  const auto targets = static_cast<int>(lua_tonumber(lua, 1));
  if (targets < 0 || targets > 3)
    return raise_error(
        lua, "Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
  state_of(lua).host->set_logging(targets != 0);
  return 0;
}

void set_common(lua_State* lua) {
  const auto set = [lua](const char* name, int value) {
    lua_pushinteger(lua, value);
    lua_setfield(lua, -2, name);
  };
  lua_pushcfunction(lua, log);
  lua_setfield(lua, -2, "log");
  set("LOG_DEBUG", 0);
  set("LOG_VERBOSE", 1);
  set("LOG_NOTICE", 2);
  set("LOG_WARNING", 3);
  lua_pushlstring(lua, kRedisVersion.data(), kRedisVersion.size());
  lua_setfield(lua, -2, "REDIS_VERSION");
  set("REDIS_VERSION_NUM", kRedisVersionNumber);
}

int call(lua_State* lua) { return call_command(lua, true); }
int pcall(lua_State* lua) { return call_command(lua, false); }

}  // namespace

void push_server(lua_State* lua) {
  constexpr luaL_Reg kFunctions[] = {{"call", call},
                                     {"pcall", pcall},
                                     {"setresp", set_protocol},
                                     {"sha1hex", sha1_hex},
                                     {"error_reply", error_reply},
                                     {"status_reply", status_reply},
                                     {"set_repl", set_logging},
                                     {"acl_check_cmd", may_run},
                                     {"replicate_commands", replicate_commands},
                                     {"breakpoint", do_nothing},
                                     {"debug", do_nothing}};
  lua_newtable(lua);
  for (const luaL_Reg& function : kFunctions) {
    lua_pushcfunction(lua, function.func);
    lua_setfield(lua, -2, function.name);
  }
  set_common(lua);
  for (const auto& [name, value] :
       {std::pair("REPL_NONE", 0), std::pair("REPL_AOF", 1), std::pair("REPL_SLAVE", 2),
        std::pair("REPL_REPLICA", 2), std::pair("REPL_ALL", 3)}) {
    lua_pushinteger(lua, value);
    lua_setfield(lua, -2, name);
  }
}

void push_server_for_registration(lua_State* lua) {
  lua_newtable(lua);
  lua_pushcfunction(lua, register_function);
  lua_setfield(lua, -2, "register_function");
  set_common(lua);
}

}  // namespace banyan::scripts
