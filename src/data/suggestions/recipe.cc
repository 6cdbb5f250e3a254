#include "data/suggestions/recipe.h"

#include "base/number.h"

namespace banyan::suggestions {

bool is_divided(const Suggestions& all, const encodings::Division& division) {
  return all.size() != 0 && all.memory_bytes() >= division.bytes_min;
}

bool write_recipe(encodings::RecipeWriter& out, const Suggestions& all) {
  constexpr std::size_t kWorkOfFinding = 256;
  std::size_t& next = out.notes<std::size_t>();
  for (; next < all.size() && out.work_left() > 0; ++next) {
    const Suggestion each = all.at(next);
    const std::string score = format_double(each.score);
    const Bytes words[] = {each.text, score, "PAYLOAD", each.payload};
    out.command("FT.SUGADD", std::span(words).first(each.payload.empty() ? 2 : 4));
    out.spend(kWorkOfFinding);
  }
  return next == all.size();
}

}  // namespace banyan::suggestions
