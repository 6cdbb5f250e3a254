// Amounts as they appear in messages for people.
//
// Threads   These are pure functions.
#pragma once

#include <fmt/core.h>

#include <concepts>
#include <cstdint>
#include <string>

#include "base/bytes.h"

namespace banyan {

// Returns "1 key" or "2 keys". Give `plural` if it is not the noun with an s.
template <std::integral Count>
std::string counted(Count count, Bytes noun, Bytes plural = {}) {
  if (count != 1 && !plural.empty()) return fmt::format("{} {}", count, plural);
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

// Returns "512 bytes" or "1.5 GiB". A GiB is what the unit gb means in settings.
template <std::integral Count>
std::string memory_text(Count bytes) {
  if (bytes < 1024) return counted(bytes, "byte");
  double size = static_cast<double>(bytes) / 1024;
  const char* unit = "KMGTPE";
  for (; size >= 1024; size /= 1024) ++unit;
  return fmt::format("{:.1f} {}iB", size, *unit);
}

}  // namespace banyan
