// Identity: the name of a series and its labels, packed into one string.
//
// Vocabulary   The string is a row of *texts*: the name, and then the name and the value of each
//              label. A text is its length in one byte, or 255 and four bytes, and its content.
// Threads      None; a view.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/bytes.h"

namespace banyan::time_series {

// A series with its labels is one step of a load, and one item in the answer of a shard.
inline constexpr std::size_t kLabelBytesMax = 16UZ << 20;

struct Label {
  Bytes name, value;
};

class Identity {
 public:
  explicit Identity(Bytes packed) : packed_(packed) {}
  static void append_text(std::string& packed, Bytes text);
  static bool is_valid(Bytes packed);

  Bytes packed() const { return packed_; }
  Bytes name() const {
    Bytes rest = packed_;
    return take_text(rest);
  }
  Bytes packed_labels() const {
    Bytes rest = packed_;
    (void)take_text(rest);
    return rest;
  }
  std::size_t label_count() const;
  std::optional<Bytes> find(Bytes label) const;

  // Returns true as soon as `test` has done so for a label.
  template <class Test>
  bool any_label(const Test& test) const {
    for (Bytes rest = packed_labels(); !rest.empty();) {
      const Bytes name = take_text(rest);
      if (test(Label{name, take_text(rest)})) return true;
    }
    return false;
  }
  template <class Visit>
  void for_each_label(const Visit& visit) const {
    (void)any_label([&](const Label& label) { return visit(label), false; });
  }

 private:
  static constexpr unsigned char kLong = 255;

  static Bytes take_text(Bytes& rest) {
    std::size_t size = static_cast<unsigned char>(rest[0]), begin = 1;
    if (size == kLong) [[unlikely]] {
      size = load<std::uint32_t>(rest.data() + 1);
      begin = 5;
    }
    const Bytes text(rest.data() + begin, size);
    rest.remove_prefix(begin + size);
    return text;
  }

  Bytes packed_;
};

}  // namespace banyan::time_series
