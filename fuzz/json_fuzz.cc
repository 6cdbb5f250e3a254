// Property: any bytes are JSON or give an error, and a decoded value that is encoded and decoded
// again stays the same, once its numbers are rounded. (Only numbers may be refused: JSON has no
// infinity.)
#include <cstdint>

#include "lua_property.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static banyan::scripts::LuaProperty property(R"(
    local is_json, value = pcall(cjson.decode, ...)
    if not is_json then return true end
    local is_encoded, text = pcall(cjson.encode, value)
    if not is_encoded then return text == 'Cannot serialise number: must not be NaN or Inf' end
    local rounded = cjson.decode(text)
    return is_same(cjson.decode(cjson.encode(rounded)), rounded))");
  property.check(data, size);
  return 0;
}
