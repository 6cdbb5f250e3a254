#include "scripts/libraries/text.h"

namespace banyan::scripts {

char* Text::reallocate(std::size_t capacity) {
  void* context = nullptr;
  const lua_Alloc allocate = lua_getallocf(lua_, &context);
  return static_cast<char*>(data_ == short_.data() ? allocate(context, nullptr, 0, capacity)
                                                   : allocate(context, data_, capacity_, capacity));
}

void Text::grow(std::size_t size) {
  check_fits(size);
  const std::size_t capacity = std::clamp(2 * capacity_, size_ + size, kStringBytesMax);
  char* const grown = reallocate(capacity);
  if (grown == nullptr) return (void)raise_out_of_memory(lua_);
  if (data_ == short_.data()) std::copy_n(data_, size_, grown);
  data_ = grown;
  capacity_ = capacity;
}

}  // namespace banyan::scripts
