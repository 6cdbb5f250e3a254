// Packs numbers and strings into bytes, and reads them again.
//
// Layout    A number has seven bits in each byte, the lowest first, and the eighth bit says that
//           another byte follows. A text is its length as such a number, followed by its bytes.
// Threads   None.
// Failure   If an Unpacker meets the end of its input, or a number that is too large, it returns
//           zeros and empty texts from then on, and is_good() returns false.
#pragma once

#include <cstdint>
#include <string>

#include "base/bytes.h"

namespace banyan {

inline void pack_number(std::string& out, std::uint64_t value) {
  for (; value >= 128; value >>= 7) out.push_back(static_cast<char>(value | 128));
  out.push_back(static_cast<char>(value));
}

inline void pack_text(std::string& out, Bytes text) {
  pack_number(out, text.size());
  out.append(text);
}

template <class T>
void pack_fixed(std::string& out, const T& value) {
  out.append(reinterpret_cast<const char*>(&value), sizeof value);
}

// Reads a number from bytes that this process has packed, and moves `at` past it.
inline std::uint32_t take_packed_number(const char*& at) {
  std::uint32_t value = static_cast<unsigned char>(*at++);
  if (value < 128) [[likely]]
    return value;
  value &= 127;
  for (unsigned shift = 7;; shift += 7) {
    const std::uint32_t byte = static_cast<unsigned char>(*at++);
    value |= (byte & 127) << shift;
    if (byte < 128) return value;
  }
}

class Unpacker {
 public:
  explicit Unpacker(Bytes bytes) : rest_(bytes) {}

  std::uint64_t number(std::uint64_t max = UINT64_MAX) {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 64 && !rest_.empty(); shift += 7) {
      const auto byte = static_cast<unsigned char>(rest_.front());
      rest_.remove_prefix(1);
      value |= std::uint64_t{byte & 0x7FU} << shift;
      if (byte >= 0x80) continue;
      if (value <= max) return value;
      break;
    }
    spoil();
    return 0;
  }
  template <class T>
  T fixed() {
    if (rest_.size() < sizeof(T)) return spoil(), T();
    rest_.remove_prefix(sizeof(T));
    return load<T>(rest_.data() - sizeof(T));
  }
  std::uint64_t hash() { return fixed<std::uint64_t>(); }
  // Reads the number of the items that follow, each of which takes at least one byte.
  std::size_t count() { return number(rest_.size()); }
  Bytes text() {
    const std::size_t size = count();
    if (size > rest_.size()) spoil();
    const Bytes value = rest_.substr(0, size);
    rest_.remove_prefix(value.size());
    return value;
  }

  void spoil() {
    rest_ = {};
    is_good_ = false;
  }
  bool is_good() const { return is_good_; }
  Bytes rest() const { return rest_; }
  bool is_at_end() const { return rest_.empty(); }

 private:
  Bytes rest_;
  bool is_good_ = true;
};

}  // namespace banyan
