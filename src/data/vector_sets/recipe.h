// Large vector sets as recipes (data/encodings/recipe.h), which only Banyan can follow.
//
// How it works  The elements are sent as exact commands (exact_element.h), and then their links in
//               *notes*, so that the receiver need not find them again. A note is a VSETATTR of an
//               element that does not exist, so a server that knows no notes passes over it.
// Layout        A note begins with the size of the set. Each list of links then has the index of
//               its element, its level, its length, and the indexes of the other elements. All
//               these figures have 32 bits.
// Threads       None.
// Failure       None. Links are only a hint, so those that are not valid are left out.
#pragma once

#include "data/encodings/recipe.h"
#include "data/vector_sets/vector_set.h"

namespace banyan::vector_sets {

inline constexpr Bytes kNameOfNotes = "banyan:links-1";

bool is_divided(const VectorSet& set, const encodings::Division& division);
// Writes a piece, and returns true if it was the last.
bool write_recipe(encodings::RecipeWriter& out, const VectorSet& set);

void take_note(VectorSet& set, Bytes note);

}  // namespace banyan::vector_sets
