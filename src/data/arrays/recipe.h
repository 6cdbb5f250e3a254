// A large array as a recipe (data/encodings/recipe.h): ARMSET for the elements, and ARSEEK for the
// cursor.
//
// Threads   None.
#pragma once

#include "data/arrays/array.h"
#include "data/encodings/recipe.h"

namespace banyan::arrays {

bool is_divided(const Array& array, const encodings::Division& division);
// Writes a piece, and returns true if it was the last.
bool write_recipe(encodings::RecipeWriter& out, const Array& array);

}  // namespace banyan::arrays
