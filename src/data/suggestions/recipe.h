// Many suggestions as a recipe (data/encodings/recipe.h), with one FT.SUGADD for each.
//
// Threads   None.
#pragma once

#include "data/encodings/recipe.h"
#include "data/suggestions/suggestions.h"

namespace banyan::suggestions {

bool is_divided(const Suggestions& all, const encodings::Division& division);
// Writes a piece, and returns true if it was the last.
bool write_recipe(encodings::RecipeWriter& out, const Suggestions& all);

}  // namespace banyan::suggestions
