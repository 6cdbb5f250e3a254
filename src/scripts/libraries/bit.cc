// bit: operations on numbers as words of 32 bits. Results are signed.
#include <fmt/core.h>
#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <functional>

#include "scripts/libraries/libraries.h"

namespace banyan::scripts {
namespace {

// Converts as bit.tobit() does, so a value that does not fit into 32 bits wraps around.
std::int32_t whole_number(lua_State* lua, int index) {
  constexpr double kWithoutFraction = 6755399441055744;  // 2^52 + 2^51
  const double shifted = luaL_checknumber(lua, index) + kWithoutFraction;
  return static_cast<std::int32_t>(std::bit_cast<std::uint64_t>(shifted));
}

int to_hex(lua_State* lua) {
  const auto number = static_cast<std::uint32_t>(whole_number(lua, 1));
  const std::int64_t wanted = lua_isnone(lua, 2) ? 8 : whole_number(lua, 2);
  const std::string digits =
      wanted < 0 ? fmt::format("{:08X}", number) : fmt::format("{:08x}", number);
  const auto count = static_cast<std::size_t>(std::min<std::int64_t>(std::abs(wanted), 8));
  lua_pushlstring(lua, digits.data() + digits.size() - count, count);
  return 1;
}

std::uint32_t word_at(lua_State* lua, int index) {
  return static_cast<std::uint32_t>(whole_number(lua, index));
}

int return_word(lua_State* lua, std::uint32_t word) {
  lua_pushnumber(lua, static_cast<std::int32_t>(word));
  return 1;
}

// This goes backwards because Redis reports the last of several invalid arguments after the first.
template <class Operation>
int combine_words(lua_State* lua) {
  std::uint32_t word = word_at(lua, 1);
  for (int i = lua_gettop(lua); i > 1; --i) word = Operation()(word, word_at(lua, i));
  return return_word(lua, word);
}

std::uint32_t shift_left(std::uint32_t word, int places) { return word << places; }
std::uint32_t shift_right(std::uint32_t word, int places) { return word >> places; }
std::uint32_t shift_with_sign(std::uint32_t word, int places) {
  return static_cast<std::uint32_t>(static_cast<std::int32_t>(word) >> places);
}
std::uint32_t rotate_left(std::uint32_t word, int places) { return std::rotl(word, places); }
std::uint32_t rotate_right(std::uint32_t word, int places) { return std::rotr(word, places); }

template <auto Move>
int move_bits(lua_State* lua) {
  const std::uint32_t word = word_at(lua, 1);
  return return_word(lua, Move(word, whole_number(lua, 2) & 31));
}

int to_word(lua_State* lua) { return return_word(lua, word_at(lua, 1)); }
int invert_word(lua_State* lua) { return return_word(lua, ~word_at(lua, 1)); }
int swap_bytes(lua_State* lua) { return return_word(lua, std::byteswap(word_at(lua, 1))); }

}  // namespace

void push_bit(lua_State* lua) {
  constexpr luaL_Reg kFunctions[] = {{"tobit", to_word},
                                     {"bnot", invert_word},
                                     {"band", combine_words<std::bit_and<>>},
                                     {"bor", combine_words<std::bit_or<>>},
                                     {"bxor", combine_words<std::bit_xor<>>},
                                     {"lshift", move_bits<shift_left>},
                                     {"rshift", move_bits<shift_right>},
                                     {"arshift", move_bits<shift_with_sign>},
                                     {"rol", move_bits<rotate_left>},
                                     {"ror", move_bits<rotate_right>},
                                     {"bswap", swap_bytes},
                                     {"tohex", to_hex},
                                     {nullptr, nullptr}};
  lua_newtable(lua);
  luaL_register(lua, nullptr, kFunctions);
}

}  // namespace banyan::scripts
