// Vector sets as Redis saves them, which is with their graphs.
//
// How it works  Redis demands that every link goes both ways, and finds no element without links.
//               Saving therefore first copies the links, and adds the missing reverse ones. An
//               element that has none gets *provisional* links to those beside it in the file.
//               They are recognised by a capacity of less than 2 M, and are not loaded again.
// Threads       None.
// Failure       load_vector_set(): corrupt, or what the reader says. Links that lead nowhere are
//               left out, since they are only a hint.
#pragma once

#include "data/encodings/figures.h"
#include "data/vector_sets/vector_set.h"

namespace banyan::vector_sets {

void save(encodings::FigureWriter& out, const VectorSet& set);
Result<VectorSet> load_vector_set(encodings::FigureReader& in, std::uint64_t version);

}  // namespace banyan::vector_sets
