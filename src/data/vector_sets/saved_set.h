// Vector sets as Redis saves them, which is with their graphs.
//
// How it works  Redis demands that every link goes both ways, so saving first copies the links, and
//               adds the missing reverse ones. VRANDMEMBER in Redis never ends unless a short
//               random walk can reach most elements. Each element therefore also gets *shortcuts*
//               to two earlier ones. They follow from the ids alone, and are not loaded again.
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
