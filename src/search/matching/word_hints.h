// WordHints: finds the places in a text at which one of a few words may begin, many times faster
// than the text can be split.
//
// Invariants   A backslash and each byte beyond ASCII are hints too, because they can change what a
//              word is. So each wanted word has a hint between the two spaces around it.
// Threads      None; a value.
#pragma once

#include <array>
#include <cstring>
#include <vector>

#include "base/bytes.h"

namespace banyan::search {

class WordHints {
 public:
  void add(Bytes beginning) {
    Needle needle;
    for (std::size_t i = 0; i < kCompared; ++i) {
      needle.masks[i] += static_cast<signed char>(i < beginning.size() ? 0x20 : -1);
      if (i < beginning.size()) needle.bytes[i] += static_cast<signed char>(beginning[i]);
      needle.bytes[i] |= needle.masks[i];
    }
    needles_.push_back(needle);
  }

  // Returns the offset of the first hint from `at` on. Near the end of the text, all are hints.
  std::size_t find(Bytes text, std::size_t at) const {
    for (; at + sizeof(Block) + kCompared <= text.size(); at += sizeof(Block)) {
      Block blocks[kCompared];
      for (std::size_t i = 0; i < kCompared; ++i)
        std::memcpy(&blocks[i], text.data() + at + i, sizeof(Block));
      Block found = (blocks[0] < 0) | (blocks[0] == '\\');
      for (const auto& [bytes, masks] : needles_)
        found |= ((blocks[0] | masks[0]) == bytes[0]) & ((blocks[1] | masks[1]) == bytes[1]) &
                 ((blocks[2] | masks[2]) == bytes[2]) & ((blocks[3] | masks[3]) == bytes[3]);
      std::array<std::uint64_t, 2> halves;
      std::memcpy(halves.data(), &found, sizeof found);
      if (halves[0] != 0) return at + static_cast<std::size_t>(__builtin_ctzll(halves[0]) / 8);
      if (halves[1] != 0) return at + 8 + static_cast<std::size_t>(__builtin_ctzll(halves[1]) / 8);
    }
    return at;
  }

 private:
  static constexpr std::size_t kCompared = 4;
  using Block [[gnu::vector_size(16)]] = signed char;
  // A mask hides the case of a letter, or the whole byte.
  struct Needle {
    Block bytes[kCompared] = {}, masks[kCompared] = {};
  };

  std::vector<Needle> needles_;
};

}  // namespace banyan::search
