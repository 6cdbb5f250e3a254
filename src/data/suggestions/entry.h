// The entries in a node of Suggestions, and the characters of their texts.
//
// Layout    One byte with the number of characters, the score as a float, the sizes of the text (2
//           bytes) and of the payload (4 bytes, and only if the highest bit of the first size is
//           set), the text and the payload. They never leave memory.
// Threads   None; pure functions.
#pragma once

#include <utf8proc.h>

#include <cstdint>
#include <cstring>
#include <string>
#include <utility>

#include "data/suggestions/suggestion.h"

namespace banyan::suggestions {

// Removes the first character of the text, and returns it in lower case.
inline char32_t take_folded(Bytes& text) {
  constexpr char32_t kFirstOfBytes = 0x110000;
  const auto first = static_cast<unsigned char>(text.front());
  if (first < 128) {
    text.remove_prefix(1);
    return static_cast<char32_t>(to_lower(static_cast<char>(first)));
  }
  utf8proc_int32_t character = 0;
  const utf8proc_ssize_t size =
      utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
                       static_cast<utf8proc_ssize_t>(text.size()), &character);
  text.remove_prefix(size > 0 ? static_cast<std::size_t>(size) : 1);
  return size > 0 ? static_cast<char32_t>(utf8proc_tolower(character)) : kFirstOfBytes + first;
}

struct Entry : Suggestion {
  static constexpr std::uint16_t kHasPayload = 0x8000;

  std::uint8_t characters = 0;
  Bytes packed = {};

  static std::string pack(const Suggestion& it, std::size_t characters) {
    std::string out;
    out.reserve(11 + it.text.size() + it.payload.size());
    const auto put = [&](auto value) {
      out.append(reinterpret_cast<const char*>(&value), sizeof value);
    };
    put(static_cast<std::uint8_t>(characters));
    put(it.score);
    put(static_cast<std::uint16_t>(it.text.size() | (it.payload.empty() ? 0U : kHasPayload)));
    if (!it.payload.empty()) put(static_cast<std::uint32_t>(it.payload.size()));
    return out.append(it.text).append(it.payload);
  }

  // Removes the first of the entries, and returns it.
  static Entry take(Bytes& entries) {
    const char* at = entries.data();
    const auto get = [&](auto& value) {
      std::memcpy(&value, std::exchange(at, at + sizeof value), sizeof value);
    };
    Entry entry;
    std::uint16_t text_size = 0;
    std::uint32_t payload_size = 0;
    get(entry.characters);
    get(entry.score);
    get(text_size);
    if (text_size >= kHasPayload) get(payload_size);
    entry.text = Bytes(at, text_size % kHasPayload);
    entry.payload = Bytes(at + entry.text.size(), payload_size);
    entry.packed = Bytes(entries.data(), entry.payload.data() + payload_size);
    entries.remove_prefix(entry.packed.size());
    return entry;
  }
};

}  // namespace banyan::suggestions
