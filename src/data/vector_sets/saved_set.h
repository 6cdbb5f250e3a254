// Vector sets as Redis saves them, which is with their graphs.
//
// How it works  Redis demands that every link goes both ways (mutual_links.h).
// Threads       None.
// Failure       A loader fails with corrupt, or with what the reader says. Links that lead nowhere
//               are left out, since they are only a hint.
#pragma once

#include "data/encodings/figures.h"
#include "data/vector_sets/vector_set.h"

namespace banyan::vector_sets {

void save(encodings::FigureWriter& out, const VectorSet& set);
encodings::LoaderOf<VectorSet> vector_set_loader(std::uint64_t version);

}  // namespace banyan::vector_sets
