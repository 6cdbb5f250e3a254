#include <cmath>
#include <cstdint>
#include <limits>

#include "scripts/libraries/libraries.h"

namespace banyan::scripts {
namespace {

// The generator of drand48(), whose numbers are the same on every machine.
struct Random48 {
  std::uint64_t state = 0x1234'abcd'330e;

  std::uint64_t next() {
    state = (state * 0x5'deec'e66d + 0xb) & 0xffff'ffff'ffff;
    return state >> 17;
  }
};

Random48& generator_of(lua_State* lua) {
  return *static_cast<Random48*>(lua_touserdata(lua, lua_upvalueindex(1)));
}

int random(lua_State* lua) {
  constexpr auto kMax = static_cast<std::uint64_t>(std::numeric_limits<std::int32_t>::max());
  const double part = static_cast<double>(generator_of(lua).next() % kMax) / double{kMax};
  const int count = lua_gettop(lua);
  if (count == 0) {
    lua_pushnumber(lua, part);
    return 1;
  }
  if (count > 2) return luaL_error(lua, "wrong number of arguments");
  const double low = count == 1 ? 1 : static_cast<int>(luaL_checkinteger(lua, 1));
  const double high = static_cast<int>(luaL_checkinteger(lua, count));
  luaL_argcheck(lua, low <= high, count, "interval is empty");
  lua_pushnumber(lua, std::floor(part * (high - low + 1)) + low);
  return 1;
}

int seed(lua_State* lua) {
  const auto value = static_cast<std::uint32_t>(luaL_checkinteger(lua, 1));
  generator_of(lua).state = std::uint64_t{value} << 16 | 0x330e;
  return 0;
}

}  // namespace

void replace_random(lua_State* lua, unsigned sequence) {
  Random48 generator;
  generator.state ^= sequence * 0x9e37'79b9'7f4aULL;
  *static_cast<Random48*>(lua_newuserdata(lua, sizeof generator)) = generator;
  lua_pushvalue(lua, -1);
  lua_pushcclosure(lua, random, 1);
  lua_setfield(lua, -3, "random");
  lua_pushcclosure(lua, seed, 1);
  lua_setfield(lua, -2, "randomseed");
}

}  // namespace banyan::scripts
