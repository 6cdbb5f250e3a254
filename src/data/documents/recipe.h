// Large documents as recipes (data/encodings/recipe.h).
//
// How it works  A large container is created empty, and then gets its items in runs. A string is
//               never divided, and neither is an object with a name that others might misread.
// Threads       None.
#pragma once

#include "data/documents/document.h"
#include "data/encodings/recipe.h"

namespace banyan::documents {

bool is_divided(Value root, const encodings::Division& division);
// Writes a piece, and returns true if it was the last.
bool write_recipe(encodings::RecipeWriter& out, Value root);

// Returns the JSONPath that matches exactly this location.
std::string path_of(Bytes location);

}  // namespace banyan::documents
