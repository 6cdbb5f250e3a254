// Text: a buffer in which a library function builds a string before passing it to Lua.
//
// Invariants   A long text uses memory from Lua's allocator, so it counts towards the interpreter's
//              limit and not as data. Unlike luaL_Buffer, it uses little of the thread's stack and
//              none of Lua's.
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

  // Returns space for `size` more bytes. After writing there, report the number of bytes to
  // added().
  char* space(std::size_t size) {
    if (capacity_ - size_ < size) [[unlikely]]
      grow(size);
    return data_ + size_;
  }
  void added(std::size_t size) { size_ += size; }
  // Fails now if `size` more bytes would not fit into a string. Call this before a slow write.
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
  // Pushes the text as the result of a Lua function, and returns the number of results.
  int result() {
    lua_pushlstring(lua_, data_, size_);
    return 1;
  }

 private:
  static constexpr std::size_t kStringBytesMax = 0x7fff'ff00;  // parts of Lua count in an int

  void grow(std::size_t size);
  char* reallocate(std::size_t capacity);

  lua_State* lua_;
  std::array<char, 512> short_;
  char* data_ = short_.data();
  std::size_t capacity_ = short_.size();
  std::size_t size_ = 0;
};

}  // namespace banyan::scripts
