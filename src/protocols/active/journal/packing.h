// Packer and Unpacker: the encoding of numbers and texts in everything that sites store and send to
// each other.
//
// Threads   None.
// Failure   If an Unpacker meets the end of its input, or a number that is too large, it returns
//           zeros and empty texts from then on, and is_good() returns false.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/bytes.h"

namespace banyan::active {

struct Packer {
  void number(std::uint64_t value) {
    for (; value >= 0x80; value >>= 7) bytes += static_cast<char>(value | 0x80);
    bytes += static_cast<char>(value);
  }
  void hash(std::uint64_t value) {  // fixed size, because a hash uses all its bits
    for (int left = 8; left > 0; --left, value >>= 8) bytes += static_cast<char>(value);
  }
  void text(Bytes value) {
    number(value.size());
    bytes += value;
  }

  std::string bytes;
};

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
  std::uint64_t hash() {
    if (rest_.size() < 8) return spoil(), 0;
    std::uint64_t value = 0;
    for (std::size_t at = 8; at > 0; --at)
      value = value << 8 | static_cast<unsigned char>(rest_[at - 1]);
    rest_.remove_prefix(8);
    return value;
  }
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

inline void pack_names(const std::set<std::string>& names, Packer& out) {
  out.number(names.size());
  for (const std::string& name : names) out.text(name);
}

inline std::set<std::string> unpack_names(Unpacker& in) {
  std::set<std::string> names;
  for (std::size_t left = in.count(); left > 0; --left) names.emplace(in.text());
  return names;
}

}  // namespace banyan::active
