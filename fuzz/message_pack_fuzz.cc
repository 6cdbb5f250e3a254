// Property: any bytes are messages or give an error, and unpacked values that are packed and
// unpacked again stay the same. (Not so if tables are keys, or deeper than they may be.)
#include <cstdint>

#include "lua_property.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static banyan::scripts::LuaProperty property(R"(
    local function is_plain(value, depth)
      if type(value) ~= 'table' then return true end
      if depth == 16 then return false end
      for key, item in pairs(value) do
        if type(key) ~= 'string' and type(key) ~= 'number' then return false end
        if not is_plain(item, depth + 1) then return false end
      end
      return true
    end
    local is_message, next, value = pcall(cmsgpack.unpack_one, ...)
    if not is_message then return true end
    if next ~= -1 then pcall(cmsgpack.unpack, ...) end
    local packed = cmsgpack.pack(value)
    if not is_plain(value, 0) then return true end
    return is_same(cmsgpack.unpack(packed), value))");
  property.check(data, size);
  return 0;
}
