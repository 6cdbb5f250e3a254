#include "data/arrays/recipe.h"

#include <charconv>
#include <string>
#include <vector>

#include "data/arrays/walk.h"

namespace banyan::arrays {
namespace {

// Writes one ARMSET with the elements from `from` on, and returns the index after the last.
Index write_elements(encodings::RecipeWriter& out, const Array& array, Index from) {
  constexpr std::size_t kElementsMax = 128, kBytesMax = 32UL * 1024;
  std::array<CellText, 2 * kElementsMax> rooms;
  std::vector<Bytes> words;
  std::size_t bytes = 0;
  walk(array, {from, kIndexMax}, [&](Index index, Cell cell) {
    char* const digits = rooms[words.size()].data();
    words.emplace_back(digits, std::to_chars(digits, digits + sizeof(CellText), index).ptr);
    words.push_back(cell.text(rooms[words.size()]));
    bytes += words.back().size();
    from = index + 1;
    return words.size() < rooms.size() && bytes < kBytesMax;
  });
  out.command("ARMSET", words);
  return from;
}

}  // namespace

bool is_divided(const Array& array, const encodings::Division& division) {
  return array.size() != 0 && array.memory_bytes() >= division.bytes_min;
}

bool write_recipe(encodings::RecipeWriter& out, const Array& array) {
  Index& next = out.notes<Index>();
  while (next < array.length()) {
    if (out.work_left() == 0) return false;
    next = write_elements(out, array, next);
  }
  if (array.cursor() != 0) out.command("ARSEEK", {std::to_string(array.cursor())});
  return true;
}

}  // namespace banyan::arrays
