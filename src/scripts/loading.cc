#include "scripts/loading.h"

#include <utility>

#include "scripts/libraries/text.h"
#include "scripts/tokens.h"

namespace banyan::scripts {
namespace {

// Lua recognises byte code by the first byte that it reads, so this reader always begins with a
// blank.
struct CodeReader {
  Bytes next = " ";
  Bytes rest;

  static const char* read(lua_State* /*lua*/, void* context, std::size_t* size) {
    CodeReader& self = *static_cast<CodeReader*>(context);
    const Bytes piece = std::exchange(self.next, std::exchange(self.rest, {}));
    *size = piece.size();
    return piece.data();
  }
};

// Returns to Lua the values nil and the error that is on the top of the stack.
int return_failure(lua_State* lua) {
  lua_pushnil(lua);
  lua_insert(lua, -2);
  return 2;
}

int load_text(lua_State* lua, Bytes text, const char* name) {
  return push_compiled(lua, text, name) ? 1 : return_failure(lua);
}

bool push_parsed(lua_State* lua, Bytes text, const char* name) {
  // The lexer's count of the equals signs in a long bracket overflows at 2^30 (CVE-2025-46819).
  constexpr std::size_t kTextBytesMax = 512UL * 1024 * 1024;
  if (text.size() > kTextBytesMax) {
    lua_pushliteral(lua, "the text is too long");
    return false;
  }
  // The parser does not protect the name from the collector (CVE-2025-49844). Lua has one copy of
  // each string, so this is the one that the parser will use.
  lua_pushstring(lua, name);
  CodeReader reader{.rest = text};
  const int status = lua_load(lua, CodeReader::read, &reader, name);
  lua_remove(lua, -2);
  return status == 0;
}

}  // namespace

bool push_compiled(lua_State* lua, Bytes text, const char* name) {
  if (push_parsed(lua, text, name)) return true;
  const char* const error = lua_tostring(lua, -1);
  if (error == nullptr || !Bytes(error).contains("nesting of [[...]]")) return false;
  lua_pop(lua, 1);
  return push_parsed(lua, without_nested_brackets(text), name);
}

int load_string(lua_State* lua) {
  std::size_t size = 0;
  const char* const text = luaL_checklstring(lua, 1, &size);
  return load_text(lua, {text, size}, luaL_optstring(lua, 2, text));
}

// A Lua function returns the text in pieces. They are gathered first, so that no script runs while
// the parser does.
int load_pieces(lua_State* lua) {
  const char* const name = luaL_optstring(lua, 2, "=(load)");
  luaL_checktype(lua, 1, LUA_TFUNCTION);
  Text text(lua);
  while (true) {
    lua_pushvalue(lua, 1);
    const int status = lua_pcall(lua, 0, 1, 0);
    call_hook(lua);
    if (status != 0) return return_failure(lua);
    std::size_t size = 0;
    const char* const piece = lua_tolstring(lua, -1, &size);
    if (piece == nullptr && !lua_isnil(lua, -1)) {
      luaL_where(lua, 1);
      lua_pushliteral(lua, "reader function must return a string");
      lua_concat(lua, 2);
      return return_failure(lua);
    }
    if (size == 0) return load_text(lua, text.bytes(), name);
    text.add({piece, size});
    lua_pop(lua, 1);
  }
}

}  // namespace banyan::scripts
