// Commands return numbers as strings, so scripts convert many of them. Lua does that with strtod(),
// which is several times slower than std::from_chars(). Both round correctly, so they agree on
// every plain decimal number. The linker sends Lua's calls here (--wrap in cmake/lua.cmake).
#include <charconv>
#include <cstring>

#ifndef BANYAN_SHARED_LUA
namespace banyan::scripts {

// Both return 0 if the text is not a number.
int read_numeral_as_lua(const char* text, double* number) asm("__real_luaO_str2d");
int read_numeral(const char* text, double* number) asm("__wrap_luaO_str2d");

int read_numeral(const char* text, double* number) {
  if (*text >= '0' && *text <= '9') {
    const char* const end = text + std::strlen(text);
    const std::from_chars_result read = std::from_chars(text, end, *number);
    if (read.ec == std::errc() && read.ptr == end) return 1;
  }
  return read_numeral_as_lua(text, number);
}

}  // namespace banyan::scripts
#endif
