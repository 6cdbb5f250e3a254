// Pattern: a pattern for the keys or channels that a user may access, in Redis's glob syntax (see
// base/glob.h).
//
// Most patterns are a literal name, or a prefix followed by a star. They are compared eight bytes
// at a time, because every command of a limited user is checked against them.
//
// Invariants   No pattern has a NUL byte or white space in it (is_one_word()).
// Threads      None; a value.
#pragma once

#include <algorithm>
#include <string>

#include "base/bytes.h"

namespace banyan::users {

// Returns whether a name or pattern can be written among other words: it must not contain white
// space or a NUL byte.
bool is_one_word(Bytes text);

class Pattern {
 public:
  explicit Pattern(Bytes text);

  const std::string& text() const { return text_; }
  bool is_all() const { return text_ == "*"; }

  // Returns the first eight bytes of a name, padded with zeros. One result serves all patterns.
  static std::uint64_t head_of(Bytes name) {
    if (name.size() >= 8) return load<std::uint64_t>(name.data());
    std::uint64_t head = 0;
    for (std::size_t i = name.size(); i > 0; --i)
      head = head << 8 | static_cast<unsigned char>(name[i - 1]);
    return head;
  }
  bool matches(Bytes name, std::uint64_t head) const {
    return (head & mask_) == head_ && (is_decided_ || matches_rest(name));
  }
  bool matches(Bytes name) const { return matches(name, head_of(name)); }

  friend bool operator==(const Pattern& a, const Pattern& b) { return a.text_ == b.text_; }

 private:
  enum class Kind : std::uint8_t { name, beginning, any };
  bool matches_rest(Bytes name) const;

  std::string text_;
  std::size_t plain_ = 0;  // the number of literal bytes in front of the first special character
  std::uint64_t mask_ = 0, head_ = 0;  // cover the literal bytes among the first eight
  Kind kind_ = Kind::any;
  bool is_decided_ = false;  // `head_` alone decides whether a name matches
};

}  // namespace banyan::users
