// Text: what a library writes before Lua gets it as one string.
//
// Invariants   A long text is in memory of Lua's allocator, so it counts for the limit of the
//              interpreter and not as data. Unlike luaL_Buffer, it takes little of the thread's
//              stack and nothing of Lua's.
// Failure      A Lua error if the text is too long, or if the interpreter has no more memory.
#pragma once

#include <algorithm>
#include <array>

#include "base/bytes.h"
#include "scripts/libraries/lua.h"

namespace banyan::scripts {

class Text {
 public:
  explicit Text(lua_State* lua) : lua_(lua) {}
  ~Text() {
    if (data_ != short_.data()) (void)reallocate(0);
  }
  Text(const Text&) = delete;
  Text& operator=(const Text&) = delete;

  // Space for `size` more bytes: write there, then say with added() how many it were.
  char* space(std::size_t size) {
    if (capacity_ - size_ < size) [[unlikely]]
      grow(size);
    return data_ + size_;
  }
  void added(std::size_t size) { size_ += size; }
  // For what takes long to write: fails now if `size` more bytes are more than a string can hold.
  void check_fits(std::size_t size) const {
    if (size > kStringBytesMax - size_) luaL_error(lua_, "string length overflow");
  }

  void add(char byte) {
    *space(1) = byte;
    ++size_;
  }
  void add(Bytes bytes) {
    std::copy(bytes.begin(), bytes.end(), space(bytes.size()));
    size_ += bytes.size();
  }
  void clear() { size_ = 0; }

  Bytes bytes() const { return {data_, size_}; }
  // Ends a function of Lua: its result is the text.
  int result() {
    lua_pushlstring(lua_, data_, size_);
    return 1;
  }

 private:
  static constexpr std::size_t kStringBytesMax = 0x7fff'ff00;  // Lua counts in an int in places

  void grow(std::size_t size);
  char* reallocate(std::size_t capacity);

  lua_State* lua_;
  std::array<char, 512> short_;
  char* data_ = short_.data();
  std::size_t capacity_ = short_.size();
  std::size_t size_ = 0;
};

}  // namespace banyan::scripts
